import { secretPrefix, verifySigner } from "./aws-stand-in.ts";
import { type Answer, type Api, type Mirror, zoneNames } from "./dns-stand-in.ts";

export const route53Keys = { AWS_ACCESS_KEY_ID: "given", AWS_SECRET_ACCESS_KEY: `${secretPrefix}given` };

const zones = [{ id: "PRIVATE", name: "example.org" }, ...zoneNames.map((name, at) => ({ id: `Z${at}`, name }))];
const tag = (name: string, ...content: readonly string[]) => `<${name}>${content.join("")}</${name}>`;
const all = (xml: string, name: string) =>
	[...xml.matchAll(new RegExp(`<${name}>(.*?)</${name}>`, "g"))].map(([, text = ""]) => text);
/** Record sets are sorted by their labels from right to left, and then by type. */
const position = (name: string, type: string) => `${name.split(".").reverse().join(".")} ${type}`;

function success(action: string, ...content: readonly string[]): Answer {
	const namespace = "https://route53.amazonaws.com/doc/2013-04-01/";
	return [
		200,
		`<?xml version="1.0"?>\n<${action}Response xmlns="${namespace}">${content.join("")}</${action}Response>`,
	];
}

export function route53Error(status: number, code: string, message: string): Answer {
	return [
		status,
		tag("ErrorResponse", tag("Error", tag("Type", "Sender"), tag("Code", code), tag("Message", message))),
	];
}

/** Implements four Route 53 actions. A change is PENDING the first time it is queried. */
export function route53StandIn(mirror?: Mirror): Api {
	const setsOf = new Map(zones.map(({ id, name }) => [id, firstSets(name)]));
	let status = "INSYNC";
	const info = () => tag("ChangeInfo", tag("Id", "/change/C1"), tag("Status", status));

	async function change(id: string, body: string): Promise<Answer> {
		if (all(body, "Value").length > 1_000 || all(body, "Value").join("").length > 32_000)
			return route53Error(400, "InvalidChangeBatch", "too many values");
		const sets = new Map(setsOf.get(id));
		const mirrored: Parameters<Mirror>[] = [];

		for (const each of all(body.replaceAll("*", "\\052").replaceAll('"', "&quot;"), "Change")) {
			const [action, set = "", name = "", type = ""] = ["Action", "ResourceRecordSet", "Name", "Type"].map(
				(field) => all(each, field)[0],
			);
			const key = position(name, type);
			const isDeletion = action === "DELETE";
			if (sets.get(key) !== (isDeletion ? set : undefined))
				return route53Error(400, "InvalidChangeBatch", "the set differs");
			if (isDeletion) sets.delete(key);
			else sets.set(key, set);
			for (const value of all(set, "Value"))
				mirrored.push([isDeletion ? "remove" : "add", name, value.replaceAll("&quot;", '"')]);
		}

		setsOf.set(id, sets);
		for (const each of mirrored) await mirror?.(...each);
		status = "PENDING";

		return success("ChangeResourceRecordSets", info());
	}

	return async (request, { pathname, searchParams: query }, body) => {
		if (verifySigner(request, body, "us-east-1/route53") === undefined)
			return route53Error(403, "SignatureDoesNotMatch", `wrong signature\n\n${request.rawHeaders.join()}`);
		if (pathname === "/2013-04-01/hostedzonesbyname") return listZones(query);

		if (pathname === "/2013-04-01/change/C1") {
			const response = success("GetChange", info());
			status = "INSYNC";
			return response;
		}

		const id = /^\/2013-04-01\/hostedzone\/(\w+)\/rrset\/?$/.exec(pathname)?.[1] ?? "";
		const sets = setsOf.get(id);
		if (sets === undefined) return route53Error(404, "NoSuchHostedZone", `no zone has the ID ${id}`);
		if (request.method === "POST") return change(id, body);

		const keys = [...sets.keys()]
			.sort()
			.filter((key) => key >= position(query.get("name") ?? "", query.get("type") ?? ""));
		const page = keys
			.slice(0, Number(query.get("maxitems") ?? 300))
			.map((key) => tag("ResourceRecordSet", sets.get(key) ?? ""));

		return success(
			"ListResourceRecordSets",
			tag("ResourceRecordSets", ...page),
			tag("IsTruncated", String(keys.length > page.length)),
			...["Name", "Type"].flatMap((field) =>
				all(sets.get(keys[page.length] ?? "") ?? "", field).map((text) => tag(`NextRecord${field}`, text)),
			),
		);
	};
}

function firstSets(zone: string): Map<string, string> {
	const set = (name: string, type: string, rest: string) =>
		[position(name, type), tag("Name", name) + tag("Type", type) + rest] as const;
	return new Map([
		set(
			`${zone}.`,
			"NS",
			tag("TTL", "172800") + tag("ResourceRecords", tag("ResourceRecord", tag("Value", "ns.example.org."))),
		),
		set(`www.${zone}.`, "A", tag("AliasTarget", tag("DNSName", "balancer.example.net."))),
	]);
}

function listZones(query: URLSearchParams): Answer {
	const start = Math.max(
		0,
		zones.findIndex(({ id, name }) => id === query.get("hostedzoneid") && `${name}.` === query.get("dnsname")),
	);
	const next = zones[start + 100];
	const page = zones
		.slice(start, start + 100)
		.map(({ id, name }) =>
			tag(
				"HostedZone",
				tag("Id", `/hostedzone/${id}`),
				tag("Name", `${name}.`),
				tag("Config", tag("PrivateZone", String(id === "PRIVATE"))),
			),
		);
	const more = next === undefined ? "" : tag("NextDNSName", `${next.name}.`) + tag("NextHostedZoneId", next.id);

	return success(
		"ListHostedZonesByName",
		tag("HostedZones", ...page),
		tag("IsTruncated", String(next !== undefined)),
		more,
	);
}
