import { X509Certificate } from "node:crypto";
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
	["chain is missing or damaged", { ...good, cert: good.key }],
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

const entryOf = ({ cert, key }: TestPair) => ({ certificate: btoa(cert), key: btoa(key) });

test("a resolver may have no certificates, and a store may have 5,000", () => {
	const read = (Certificates: unknown) => readTraefikStore({ Certificates }, 0);
	const entries = Array.from({ length: 5_000 }, () => ({}));

	expect(read(null)).toEqual({ certificates: [], leftOut: [] });
	expect(read(entries).leftOut).toHaveLength(5_000);
	expect(() => read([...entries, {}])).toThrow("the limit is 5000");
});

test("names a certificate that is left out by its domain, or else by its position", () => {
	const damaged = entryOf({
		...good,
		cert: `${good.cert}-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n`,
	});
	const Certificates = [{ domain: { main: "a.example.com" } }, damaged];

	expect(readTraefikStore({ Certificates }, Date.now()).leftOut).toEqual([
		expect.stringContaining('certificate for "a.example.com":'),
		"certificate 2: its chain is missing or damaged",
	]);
});

test("a certificate is valid from its first moment, and not at its last", () => {
	const { validFrom, validTo } = new X509Certificate(good.cert);
	const count = (time: string) =>
		readTraefikStore({ Certificates: [entryOf(good)] }, Date.parse(time)).certificates.length;
	expect([count(validFrom), count(validTo)]).toEqual([1, 0]);
});

test.each([
	[["shop.localhost", "shop.example.com"], 1],
	[["203.0.113.1"], 0],
])("a certificate for %j gives %d imports", (hosts, count) => {
	expect(readTraefikStore({ Certificates: [entryOf(ca.issue(hosts))] }, Date.now()).certificates).toHaveLength(count);
});
