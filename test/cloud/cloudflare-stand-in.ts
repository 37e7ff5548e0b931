import { randomUUID } from "node:crypto";
import { type Answer, type Api, type Mirror, zoneNames } from "./dns-stand-in.ts";

const zones = [
	{ name: "pending.example.net", status: "pending" },
	{ name: "partial.example.net", type: "partial" },
	...zoneNames.map((name) => ({ name })),
].map((each, at) => ({ id: `zone${at}`, status: "active", type: "full", name_servers: ["ns.example.org"], ...each }));

const permissions: Readonly<Record<string, readonly string[]>> = {
	"Bearer token-for-all": ["zones", "read", "write"],
	"Bearer token-for-reading": ["zones", "read"],
	"Bearer token-for-records": ["read", "write"],
	"me@example.org global-key": ["zones", "read", "write"],
};

export function cloudflareError(status: number, code: number, message: string, headers = {}): Answer {
	return [status, JSON.stringify({ success: false, errors: [{ code, message }], messages: [], result: null }), headers];
}

/** Implements the zones and DNS records of Cloudflare's API. */
export function cloudflareStandIn(mirror?: Mirror): Api {
	const records = new Map<string, { id: string; zone: string; name: string; type: string; content: string }>();

	async function create(zone: string, body: string): Promise<Answer> {
		const { name, type, content, ttl, proxied, comment, tags } = JSON.parse(body);
		if (!(ttl === 1 || ttl >= 60) || (type === "TXT" && !/^".*"$/.test(content)))
			return cloudflareError(400, 1_004, "invalid record");
		if ([...records.values()].some((each) => each.name === name && each.content === content))
			return cloudflareError(400, 81_058, "the record exists");
		const result = { id: randomUUID(), zone, name, type, content, proxied, comment, tags };
		records.set(result.id, result);
		await mirror?.("add", name, content);
		return [200, JSON.stringify({ success: true, errors: [], result })];
	}

	async function batch(zone: string, body: string): Promise<Answer> {
		const { deletes, posts } = JSON.parse(body) as { deletes: { id: string }[]; posts: object[] };
		if (deletes.length + posts.length > 200) return cloudflareError(400, 1_004, "too many changes");
		if (!deletes.every(({ id }) => records.delete(id)))
			return cloudflareError(404, 81_044, "the record does not exist");
		for (const post of posts) {
			const response = await create(zone, JSON.stringify(post));
			if (response[0] !== 200) return response;
		}
		return [200, JSON.stringify({ success: true, errors: [], result: { deletes, posts } })];
	}

	return async ({ method, headers }, { pathname, searchParams: query }, body) => {
		const [path, zone, id = ""] = /^\/client\/v4\/zones(?:\/(\w+)\/dns_records(?:\/(.+))?)?$/.exec(pathname) ?? [];
		if (path === undefined) return cloudflareError(400, 7_003, "no such route");
		const allowed = permissions[headers.authorization ?? [headers["x-auth-email"], headers["x-auth-key"]].join(" ")];
		if (allowed === undefined) return cloudflareError(403, 9_109, "Invalid access token");
		if (zone === undefined) return page(allowed.includes("zones") ? zones : [], query);
		if (!allowed.includes(method === "GET" ? "read" : "write"))
			return cloudflareError(403, 10_000, "Authentication error");
		if (method === "POST") return (id === "batch" ? batch : create)(zone, body);

		if (method === "GET") {
			const own = [...records.values()].filter((each) => each.zone === zone);
			return page(
				own.filter(
					({ name, type }) => name === (query.get("name.exact") ?? name) && type === (query.get("type") ?? type),
				),
				query,
				5_000,
			);
		}

		const record = records.get(id);
		if (record === undefined) return cloudflareError(404, 81_044, "the record does not exist");
		records.delete(id);
		await mirror?.("remove", record.name, record.content);

		return [200, JSON.stringify({ result: { id } })];
	};
}

function page(all: readonly object[], query: URLSearchParams, sizeMax = 50): Answer {
	const [number, size] = [Number(query.get("page") ?? 1), Math.min(Number(query.get("per_page") ?? 20), sizeMax)];
	const result = all.slice((number - 1) * size, number * size);
	const info = {
		page: number,
		per_page: size,
		count: result.length,
		total_count: all.length,
		total_pages: Math.ceil(all.length / size),
	};
	return [200, JSON.stringify({ success: true, errors: [], messages: [], result, result_info: info })];
}
