import { expect, test } from "vitest";
import { namedNetworks } from "../../protocol/routes/index.ts";
import { allow } from "./allow.ts";
import { emptyContext } from "./option.ts";

const read = (text: string) => allow.read?.(text, "", undefined);
const [office, home] = ["203.0.113.0/24", "198.51.100.7"];
const [tailscale, cloudflare] = [namedNetworks.get("tailscale"), namedNetworks.get("cloudflare")];

test("a label is one list of networks in their canonical form", () => {
	expect(read(`LAN, ${office} 2001:DB8:0::1`)).toEqual([["lan", office, "2001:db8::1"]]);
});

test.each(["", ",", "all", "example.com", "10.0.0.0/33", "lan,10.0.0", "10.0.0.1}"])("rejects the list %j", (text) => {
	expect(() => read(text)).toThrow(expect.objectContaining({ code: "ROUTE_INVALID" }));
});

test("the option counts as a protection, also for TCP", () => {
	expect(allow).toMatchObject({ label: "ALLOW", rejects: "clients", changesAccess: true, worksWithTcp: true });
});

test("a second list restricts the first one, and neither replaces nor widens it", () => {
	const both = allow.add?.([[office, home]], [["lan"]]) ?? [];

	expect(both).toEqual([[office, home], ["lan"]]);
	expect(allow.describe?.(both)).toMatch(/203\.0\.113\.0\/24, 198\.51\.100\.7.* lan$/);
});

test.each<[string[][] | undefined, unknown, object[]]>([
	[undefined, [], []],
	[[[office, home]], [office, home], []],
	[[["tailscale"]], tailscale, []],
	[[[office], [home], ["tailscale"]], [office], [[home], tailscale].map((Clients) => ({ Clients, Peers: [] }))],
	[[["cloudflare"]], [], [{ Clients: [], Peers: cloudflare }]],
	[[["cloudflare", home], [office]], [office], [{ Clients: [home], Peers: cloudflare }]],
])("templates get every list of %j, and compare only Cloudflare with the TCP peer", (lists, Allow, MoreAllow) => {
	expect(allow.fields?.(lists, emptyContext)).toEqual({ Allow, MoreAllow, RelayAllow: [] });
});

test("each list with lan, and no other, also applies to a relayed visitor", () => {
	const lan = namedNetworks.get("lan") ?? [];
	const fields = allow.fields?.([[office], ["lan", home], ["10.0.0.0/8"], ["lan"]], emptyContext);

	expect(fields?.["RelayAllow"]).toEqual([[lan, home, tailscale].flat(), [lan, tailscale].flat()]);
});

test.each([
	["nginx", [[office, home]], true],
	["nginx", [[office], [home]], false],
	["nginx", [[office, "cloudflare"]], false],
	["haproxy", [[office], ["cloudflare"]], true],
])("%s can enforce %j: %s", (kind, lists, expected) => {
	expect(allow.unmetRequirement?.(lists, { kind, users: new Map(), partials: new Set() }) === undefined).toBe(expected);
});
