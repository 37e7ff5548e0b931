import { expect, test } from "vitest";
import { privateNetworks } from "./private-names.ts";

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
