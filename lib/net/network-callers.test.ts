import { expect, it } from "vitest";
import { isPrivateAddress } from "../../balancer/routes/private-names.ts";
import { networksOverlap, parseBannedNetwork, parseCidr, parseNetwork } from "../../protocol/routes/index.ts";
import { isPublic } from "../../status/rules/addresses.ts";
import { selectProxy } from "../fetch/http-proxy.ts";
import { decodeNames, encodeNames } from "../x509/alternative-names.ts";
import { ipNetworks } from "./ip-networks.ts";
import { isPrivateIpv4, isPublicAddress } from "./machine-addresses.ts";

// These callers decide who may reach what. Each row has the first and last addresses of a range, or their neighbours.

it.each([
	["10.0.0.0 10.255.255.255 172.16.0.0 172.31.255.255 192.168.0.0 192.168.255.255", "private rfc1918"],
	["127.0.0.1 127.255.255.255 169.254.0.1 100.64.0.0 100.127.255.255", "private"],
	["::1 fc00:: fdff::1 fd7a:115c:a1e0::1 fe80::1 FEBF::1 fe80::1%eth0 ::ffff:10.0.0.1 ::ffff:a00:1", "private"],
	["9.255.255.255 11.0.0.0 172.15.255.255 172.32.0.0 192.167.255.255 192.169.0.0", "public exposed"],
	["100.63.255.255 100.128.0.0 169.255.0.0 198.20.0.0 203.0.113.1 2001:db8::1 3fff::1", "public exposed"],
	["198.18.0.0 198.19.255.255 0.0.0.0 :: example.com", ""],
	["192.0.0.1 224.0.0.1 255.255.255.255 fec0::1 ::10.0.0.1 ::ffff:8.8.8.8", "exposed"],
])("classifies %s as %j", (addresses, expected) => {
	const tests = { private: isPrivateAddress, rfc1918: isPrivateIpv4, public: isPublicAddress, exposed: isPublic };
	for (const address of addresses.split(" ")) {
		const found = Object.entries(tests).flatMap(([name, test]) => (test(address) ? [name] : []));
		expect(found.join(" "), address).toBe(expected);
	}
});

it.each([
	["10.1.2.3/8", "10.0.0.0 10.9.9.9 ::ffff:10.0.0.1 ::FFFF:a00:1", "11.0.0.0 ::10.0.0.1 010.0.0.1 10.1 0xa000001 a"],
	["10.0.0.1/32", "10.0.0.1", "10.0.0.0 10.0.0.2"],
	["0.0.0.0/0", "8.8.8.8 ::ffff:8.8.8.8", "::1 2001:db8::1"],
	["::/0", "::1 2001:db8::1 8.8.8.8", "localhost"],
	["::ffff:10.0.0.0/104", "10.0.0.1", "11.0.0.1"],
	["fe80::/10", "fe80::1 febf::1%eth0 fe80::1%br-0.a", "fec0::1 254.128.0.1"],
])("the network %s has %s, but not %s", (network, inside, outside) => {
	const networks = ipNetworks([network]);
	const addresses = [...inside.split(" "), ...outside.split(" "), ""];
	expect(addresses.filter((address) => networks.has(address))).toEqual(inside.split(" "));
});

it.each<readonly [string, string | undefined, string | undefined]>([
	["10.1.2.3", "10.1.2.3", "10.1.2.3"],
	["10.1.2.3/32", "10.1.2.3/32", "10.1.2.3"],
	["10.1.2.3/012", "10.1.2.3/12", "10.0.0.0/12"],
	["::ffff:10.1.2.3/16", "10.1.2.3/16", "10.1.0.0/16"],
	["2001:DB8:0:0:0:0:0:FFFF/121", "2001:db8::ffff/121", "2001:db8::ff80/121"],
	["::10.1.2.3", "::a01:203", "::a01:203"],
	["0.0.0.0/0", "0.0.0.0/0", undefined],
	["::/8", "::/8", undefined],
	...["10.0.0.0/33", "::ffff:10.0.0.0/104", "::/129", "10.0.0.0/", "10/8", "010.0.0.0/8", "fe80::1%eth0", ""].map(
		(text) => [text, undefined, undefined] as const,
	),
])("reads the network %j as %s in a route option, and as %s in a ban", (text, allowed, banned) => {
	expect(parseNetwork(text)).toBe(allowed);
	if (banned !== undefined) expect(parseBannedNetwork(text)).toBe(banned);
	else expect(() => parseBannedNetwork(text)).toThrow(expect.objectContaining({ code: "NETWORK_INVALID" }));
});

it.each([
	["10.0.0.0/8", "10.255.0.1", true],
	["10.0.0.0/9", "10.128.0.0/9", false],
	["2001:db8::/32", "2001:db8:1::/48", true],
	["::/0", "10.0.0.1", false],
])("%s overlaps %s: %s", (a, b, expected) => {
	expect(networksOverlap(parseCidr(a), parseCidr(b))).toBe(expected);
	expect(networksOverlap(parseCidr(b), parseCidr(a))).toBe(expected);
});

it.each([
	["10.0.0.1", "10.0.0.0/8", false],
	["fd00::1", "fd00::/8", false],
	["::ffff:7f00:1", "", false],
	["11.0.0.1", "10.0.0.0/8", true],
	["10.0.0.1", "10.0.0.0/33", true],
	["example.com", "0.0.0.0/0", true],
])("%s with NO_PROXY=%s uses the proxy: %s", (host, exceptions, expected) => {
	const proxy = selectProxy({ protocol: "http", host, port: 80 }, { HTTP_PROXY: "proxy.test", NO_PROXY: exceptions });
	expect(proxy !== undefined).toBe(expected);
});

it("keeps the addresses in a certificate", () => {
	const ipAddresses = ["10.0.0.1", "::", "2001:DB8:0:0:1:0:0:1", "1:0:2:3:4:5:6:7", "::ffff:10.0.0.1", "::10.0.0.1"];
	expect(decodeNames(encodeNames({ ipAddresses })).ipAddresses).toEqual([
		...["10.0.0.1", "::", "2001:db8::1:0:0:1", "1:0:2:3:4:5:6:7", "::ffff:a00:1", "::a00:1"],
	]);
	expect(() => encodeNames({ ipAddresses: ["10.1"] })).toThrow("not an IP address");
});
