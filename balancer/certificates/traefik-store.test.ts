import { expect, test } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { type TestPair, testCa } from "../../lib/x509/testing/test-ca.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { LocalCopies } from "./copies.ts";
import { readTraefikStore } from "./traefik-store.ts";

const ca = testCa("CA");
const names = ["shop.example.com"];
const good = ca.issue(names);

test.each<[string, TestPair]>([
	["chain is missing", { ...good, cert: "" }],
	["private key is missing", { ...good, key: "" }],
	["key", { ...good, key: ca.key }],
	["staging CA", testCa("(STAGING) CA").issue(names)],
	["expired", ca.issue(names, { agedDays: 3 })],
	["not valid before", ca.issue(names, { agedDays: -1 })],
	["no public name", ca.issue(["shop.localhost"])],
])("a certificate that visitors would reject is not imported: %s", (reason, bad) => {
	const Certificates = [good, bad].map(({ cert, key }) => ({ certificate: btoa(cert), key: btoa(key) }));
	expect(readTraefikStore({ resolver: { Certificates } }, Date.now())).toMatchObject({
		certificates: [{ names: expect.arrayContaining(names) }],
		leftOut: [expect.stringContaining(reason)],
	});
});

test("another file does not count as a store without certificates", () => {
	expect(() => readTraefikStore({ resolver: {} }, 0)).toThrow("not a Traefik acme.json");
});

test("the local copies of keys are private, and a damaged one is not used", async () => {
	const dir = scratchDir();
	const open = () => new LocalCopies(dir.path(), silentLogger);
	for (const name of ["whole", "damaged"]) await open().set(name, { key: "secret" });
	dir.write("damaged.json", dir.read("damaged.json").replace("secret", "secreT"));

	const copies = open();
	await copies.load();
	expect([dir.isPrivate("whole.json"), ...copies.entries()]).toEqual([true, ["whole", { key: "secret" }]]);
});
