import { expect, test } from "vitest";
import { portsNote, secondServerNote } from "./network-notes.ts";

test("names the ports that a machine with a public address uses", () => {
	const identity = { kind: "server", routesKey: "key" } as const;
	const machine = { advertiseAddress: "203.0.113.9", ports: { server: 8300, serfLan: 8301 }, identity };
	expect(portsNote(machine)).toContain("Open TCP 8300, 8301, 8303 and UDP 8301");
	expect(portsNote({ ...machine, identity: { kind: "client" } })).toContain("Open TCP 8301 and UDP 8301");
	expect(portsNote(machine, { DISCO_LINK_PORT: "9303" })).toContain("Open TCP 8300, 8301, 9303 and");
	expect(portsNote(machine, { DISCO_LINK_PORT: "0" })).toContain("Open TCP 8300, 8301 and");
	for (const advertiseAddress of ["10.0.0.1", "127.0.0.1", "100.64.0.1", "fd00::1"])
		expect(portsNote({ ...machine, advertiseAddress })).toBe("");
});

test("warns only the second server", () => {
	expect(secondServerNote({ kind: "server", servers: ["a"] })).toContain(
		"A cluster with two servers cannot tolerate a failure",
	);
	expect(secondServerNote({ kind: "server", servers: ["a", "b"] })).toBe("");
	expect(secondServerNote({ kind: "client", servers: ["a"] })).toBe("");
});
