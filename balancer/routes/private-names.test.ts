import { expect, test } from "vitest";
import { namedNetworks } from "../../protocol/routes/index.ts";
import { isPrivate, isPrivateAddress, privateNetworks } from "./private-names.ts";
import { routeFor } from "./testing/claims.ts";

test("the machine's public addresses and its containers' networks count as private, but not its neighbours", () => {
	const at = (cidr: string) =>
		({ address: cidr.replace(/\/.*/, ""), cidr, family: cidr.includes(":") ? "IPv6" : "IPv4" }) as const;
	const networks = privateNetworks({
		eth0: [at("203.0.113.11/24"), at("2001:db8::11/64"), at("fe80::1/64")],
		docker0: [at("172.17.0.1/16")],
		"br-0123456789ab": [at("2001:db8:1::1/64")],
		"br-wan": [at("198.51.100.2/24")],
	});
	expect(networks.slice(privateNetworks({}).length)).toEqual([
		"198.51.100.2",
		"2001:db8:1::1/64",
		"2001:db8::11",
		"203.0.113.11",
	]);
});

test.each([
	[true, "127.0.0.1 10.255.0.1 172.31.0.1 192.168.0.1 100.64.0.1 100.127.0.1 ::1 fd00::1 fe80::1"],
	[false, "11.0.0.1 172.32.0.1 192.169.0.1 100.128.0.1 203.0.113.1 104.16.0.1 2001:db8::1 ::2"],
])("only addresses of private networks and of Tailscale are private: %s", (expected, addresses) => {
	expect(addresses.split(" ").filter((address) => isPrivateAddress(address) !== expected)).toEqual([]);
});

test.each([
	["db.internal", {}, true],
	["*.shop.internal", {}, true],
	["http://shop.localhost/api", {}, true],
	["localhost", {}, true],
	["db.internal", { auth: ["staff"] }, true],
	["db.internal", { allow: [["203.0.113.1"]] }, false],
	["db.internal", { callers: ["project"] }, false],
	["internal.example.com", {}, false],
	["a.notinternal", {}, false],
	["tcp://:5432", {}, false],
])("%s with %j is only for private networks: %s", (address, options, expected) => {
	expect(isPrivate(routeFor(address, { options }))).toBe(expected);
});

test.each([
	["203.0.113.1/24", "docker0 docker12 br-0123456789ab podman0 podman12 cni-podman0 cni-podman12"],
	["203.0.113.1", "eth0 br0 docker mydocker0 docker0x br-0123456789abc br-0123456789a podman0x cni-podman0x"],
])("only a container bridge admits its whole network: %s", (expected, names) => {
	const addresses = [{ address: "203.0.113.1", cidr: "203.0.113.1/24", family: "IPv4" } as const];
	const networksOf = (name: string) => privateNetworks({ [name]: addresses, down: undefined });

	for (const name of names.split(" ")) expect(networksOf(name), name).toEqual([...privateNetworks({}), expected]);
});

test("the private networks include the LAN and Tailscale, and nothing else by default", () => {
	expect(privateNetworks({})).toEqual(["lan", "tailscale"].flatMap((name) => namedNetworks.get(name)));
});
