import { expect, it } from "vitest";
import { formatBans, parseBannedNetwork, parseBans } from "./bans.ts";

it.each([
	["198.51.100.7/32", "198.51.100.7"],
	["198.51.103.7/22", "198.51.100.0/22"],
	["10.1.2.3/8", "10.0.0.0/8"],
	["::ffff:198.51.100.7", "198.51.100.7"],
	["2001:0DB8::1/64", "2001:db8::/64"],
])("bans %s as %s", (given, wanted) => expect(parseBannedNetwork(given)).toBe(wanted));

it.each(["", "example.com", "10.0.0.0/7", "::/0", "::/64", "10.0.0.1/33", "10.0.0.1;help", "fe80::1%eth0"])(
	"refuses %j",
	(given) => {
		expect(() => parseBannedNetwork(given)).toThrow(/not an IP address|wider than|all IPv4/);
	},
);

it("keeps only the valid and active lines of a key that was edited by hand", () => {
	const { bans, invalid } = parseBans("\ufeff10.0.0.1\r\n\r\n0.0.0.0/0\n10.0.0.2 soon\n10.0.0.3 1970-01-01T00:00:01Z");
	expect(formatBans(bans, 1_000)).toBe("10.0.0.1 never\n");
	expect(invalid).toEqual(["0.0.0.0/0", "10.0.0.2 soon"]);
});
