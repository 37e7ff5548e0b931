import { expect, test } from "vitest";
import { nodeClock } from "../../lib/node/index.ts";
import { parseRouteAddress } from "../../protocol/routes/index.ts";
import { DnsError } from "../dns/provider.ts";
import { routesConfig } from "../settings/settings.ts";
import { AddressChoice } from "./address-choice.ts";
import { type RecordNeed, requiredNames } from "./names.ts";
import { ownAddresses } from "./own-addresses.ts";
import { planHost } from "./plan.ts";
import { sendChanges } from "./send-changes.ts";

const words = (text: string) => text.split(" ").filter(Boolean);

test("an address leaves after 15 s and returns after 30 s, and the last one stays", () => {
	const choice = new AddressChoice();
	let ledger = { Addresses: words(""), Known: words("") };

	const at = (seconds: number, serving: string, leaving = "") => {
		const Addresses = [...choice.next({ serving: words(serving), leaving: words(leaving) }, ledger, seconds * 1_000)];
		ledger = { Addresses, Known: [...ledger.Known, ...Addresses] };
		return Addresses.join(" ");
	};
	expect([at(0, "a"), at(1, "a b")]).toEqual(["a", "a b"]);
	expect([at(10, "a"), at(24, "a"), at(25, "a")]).toEqual(["a b", "a b", "a"]);
	expect([at(30, "a b"), at(50, "a"), at(51, "a b"), at(80, "a b"), at(81, "a b")]).toEqual([
		"a",
		"a",
		"a",
		"a",
		"a b",
	]);
	expect([at(82, "a b", "b"), at(83, "a", "b")]).toEqual(["a b", "a"]);
	expect([at(90, "", "a"), at(200, ""), at(201, "b")]).toEqual(["a", "a", "b"]);
	expect([at(210, "::c"), at(300, "::c"), at(301, "b"), at(316, "b")]).toEqual(["b ::c", "b ::c", "b ::c", "b"]);
});

test("a wildcard covers the hosts that do not hide it", () => {
	const routes = "a.org x.a.org y.a.org z.y.a.org *.b.org http://x.b.org y.b.org nota.org";
	const names = requiredNames(
		words(routes).map((each) => parseRouteAddress(each)),
		{ domains: ["a.org", "b.org"], wildcards: ["a.org"] },
	);
	const having = (need: RecordNeed) => [...names.keys()].filter((name) => names.get(name) === need).join(" ");
	expect([having("own-records"), having("covered-by-wildcard")]).toEqual([
		"a.org *.a.org y.a.org z.y.a.org *.b.org y.b.org",
		"x.a.org x.b.org",
	]);
});

function planNewHost(name: string) {
	const host = { name, records: [], exists: false, obstacle: undefined };
	return planHost(host, { need: "own-records", adopts: false }, { Owner: "we", Addresses: ["new"], Known: ["new"] });
}

test("a refused host does not block the others of its batch", async () => {
	const sent: string[] = [];
	const refused = await sendChanges(
		["good", "bad"].map(planNewHost),
		async (batch) => {
			if (batch.some(({ host }) => host.name === "bad")) throw new DnsError("refused");
			sent.push(...batch.map(({ host }) => host.name));
		},
		{ clock: nodeClock, signal: AbortSignal.abort() },
	);
	expect([...refused]).toEqual([["bad", "refused"]]);
	expect(sent).toEqual(["good"]);
});

test("offers only permanent public addresses at which the balancer listens", () => {
	const all = words("10.0.0.1 100.64.0.1 203.0.113.1 203.0.113.2 fd00::1 2001:db8::1 2001:db8::2");
	const table = "20010db8000000000000000000000001 02 40 00 01     eth0\n";
	expect(ownAddresses(["0.0.0.0", "::"], all, table)).toEqual(["203.0.113.1", "2001:db8::2"]);
	expect(ownAddresses(["10.0.0.1", "203.0.113.2"], all, table)).toEqual(["203.0.113.2"]);
});

test("checks the settings", () => {
	const config = (more: object) =>
		routesConfig({
			config: "file",
			"data-dir": "/data",
			"dns-provider": "rfc2136",
			"dns-records": ["*.Example.org"],
			...more,
		});
	expect(config({ "public-address": ["none"] }).dnsRecords).toMatchObject({ domains: ["example.org"], addresses: [] });
	expect(config({ "acme-email": "me@example.org" }).acme?.wildcards).toEqual(["example.org"]);
	expect(() => config({ "dns-provider": undefined })).toThrow("must be cloudflare");
	expect(() => config({ "dns-records": ["true"] })).toThrow('dns_records: "true" is not a public domain');
	expect(() => config({ "public-address": ["example.org"] })).toThrow("is not the IP address");
});
