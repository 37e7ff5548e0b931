import { expect, it } from "vitest";
import { formatCaProgress } from "./ca-progress.ts";

const agent = (name: string, fields: object = {}) => ({
	...({ Node: name, Needs: "certificate", Reachable: false, Consul: false } as const),
	CertificateExpires: "2027-03-24T10:00:00.000Z",
	...fields,
});
const status = { ID: "ab", Now: false, Started: "2026-12-24T10:00:00.000Z" };

it("says nothing if no replacement is in progress", () => {
	expect(formatCaProgress({ ...status, Step: "none", Waiting: [] })).toBe("");
});

it("lists the agents that still need the old CA, and what to do about each kind", () => {
	const waiting = [agent("s1", { Reachable: true }), agent("web7"), agent("old1", { Consul: true })];
	const text = formatCaProgress({ ...status, Step: "renew", Waiting: waiting });
	expect(text).toMatch(/^Not ready yet: s1$/m);
	expect(text).toMatch(/not connected.*disco cluster remove NODE:\nNode +Certificate until\nweb7 +2027-03-24\n/);
	expect(text).toMatch(/^These agents run Consul: old1\nWith auto_encrypt.*\n {2}disco cluster token create -consul/m);
	expect(formatCaProgress({ ...status, Step: "trust", Waiting: [] })).toMatch(/once the agents trust it\.\n$/);
});
