import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createClient } from "../../client/index.ts";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { createCa, createKeyPair, exportPublicKey, signCa, signCertificate } from "../../lib/x509/index.ts";
import { createCertificates } from "./index.ts";
import { UserDirectory } from "./user-directory.ts";

const nowMs = Date.UTC(2026, 0, 1);
const root = createCa({ commonName: "Root" }, { days: 100, nowMs });
const middleKeys = createKeyPair();
const middle = {
	privateKey: middleKeys.privateKey,
	certificate: signCa(root, {
		publicKey: middleKeys.publicKey,
		commonName: "Middle",
		permittedDomains: [],
		nowMs,
	}),
};

function issue(dnsNames: readonly string[], days = 10, key = createKeyPair().privateKey) {
	const cert = signCertificate(middle, {
		publicKey: exportPublicKey(key),
		subject: { commonName: "ignored.example.com", dnsNames },
		days,
		nowMs,
	});
	return { cert, key, pem: cert + middle.certificate + createPrivateKey(key).export({ type: "pkcs8", format: "pem" }) };
}

const { cert, key, pem } = issue(["shop.example.com"]);
const chain = cert + middle.certificate;
let path: string;
let dir: UserDirectory;

beforeEach(() => {
	path = mkdtempSync(join(tmpdir(), "disco-user-files-"));
	dir = new UserDirectory(path, { log: silentLogger, clock: nodeClock });
});
afterEach(() => rmSync(path, { recursive: true, force: true }));

async function save(files: Readonly<Record<string, string | Buffer>>): Promise<void> {
	for (const [name, content] of Object.entries(files)) {
		mkdirSync(dirname(join(path, name)), { recursive: true });
		rmSync(join(path, name), { force: true });
		writeFileSync(join(path, name), content);
	}
	await dir.scan();
}

const served = (host = "shop.example.com") => dir.find(host, nowMs).pair?.certificate.pem;

test.each<[string, Record<string, string | Buffer>]>([
	["one file", { "site.pem": chain + key, README: "text" }],
	["any order, with the root", { "site.pem": key + root.certificate + middle.certificate + cert }],
	["a pair", { "Site.CRT": chain, "Site.KEY": key }],
	["a separate chain", { "a.cer": new X509Certificate(cert).raw, "b.key": key, "c.ca-bundle": middle.certificate }],
	[
		"CRLF, a BOM, comments and empty lines",
		{ "a.pem": `\uFEFFBag Attributes\n${chain}\n${key}`.replaceAll("\n", " \r\n\r\n  ") },
	],
	["UTF-16", { "a.pem": Buffer.from(`\uFEFF${chain}${key}`, "utf16le") }],
	["files that were joined without a line break", { "a.pem": cert.trim() + middle.certificate.trim() + key }],
])("reads %s", async (_name, files) => {
	await save(files);
	expect([served(), dir.problem]).toEqual([pem, undefined]);
});

test("chooses the newest certificate in certbot's directory", async () => {
	const old = issue(["shop.example.com"], 5);
	mkdirSync(join(path, "live/shop"), { recursive: true });
	symlinkSync("../../archive/shop/fullchain2.pem", join(path, "live/shop/fullchain.pem"));
	await save({
		"archive/shop/fullchain1.pem": old.cert,
		"archive/shop/privkey1.pem": old.key,
		"archive/shop/cert2.pem": cert,
		"archive/shop/fullchain2.pem": chain,
		"archive/shop/privkey2.pem": key,
	});
	expect(served()).toBe(pem);
});

test("a wildcard matches one label, and loses against a valid exact name", async () => {
	const wildcard = issue(["*.Example.com"], 50);
	await save({ "a.pem": wildcard.pem, "b.pem": pem });
	const hosts = ["shop.example.com", "blog.example.com", "*.example.com", "a.b.example.com", "example.com"];
	expect(hosts.map(served)).toEqual([pem, wildcard.pem, wildcard.pem, undefined, undefined]);
	expect(dir.find("shop.example.com", nowMs + 20 * 86_400_000).pair?.certificate.pem).toBe(wildcard.pem);
});

test("keeps a pair while it is half replaced or the directory is gone, and forgets a removed one", async () => {
	await save({ "a.crt": chain, "a.key": key });
	const next = issue(["shop.example.com"], 20);
	await save({ "a.crt": next.cert + middle.certificate });
	expect([served(), dir.find("shop.example.com", nowMs).problem]).toEqual([
		pem,
		expect.stringContaining("no private key in the directory matches"),
	]);

	await save({ "a.key": next.key });
	expect([served(), dir.find("shop.example.com", nowMs).problem]).toEqual([next.pem, undefined]);
	await save({ "a.crt": "" });
	expect(served()).toBe(next.pem);

	rmSync(path, { recursive: true });
	await dir.scan();
	expect([served(), dir.problem]).toEqual([
		next.pem,
		expect.stringContaining("cannot read the -certificates directory"),
	]);

	await save({ README: "" });
	expect([served(), dir.problem]).toEqual([undefined, undefined]);
});

const weakKey = generateKeyPairSync("rsa", { modulusLength: 1_024 })
	.privateKey.export({ type: "pkcs8", format: "pem" })
	.toString();
const lockedKey = createPrivateKey(key).export({
	type: "sec1",
	format: "pem",
	cipher: "aes-128-cbc",
	passphrase: "secret",
});
const manyNames = Array.from({ length: 600 }, (_, index) => `host${index}.example.com`);

test.each<[string, string | Buffer]>([
	["its private key has a password", chain + lockedKey],
	["an -----END line is missing", chain + key.slice(0, 100)],
	["its certificate is damaged", cert.replace("\nMII", "\nXII") + key],
	["it is not in PEM format", Buffer.of(0x30, 0x82, 1, 2)],
	["key too small", issue(["shop.example.com"], 10, weakKey).pem],
	["more than 14000 bytes", issue(["shop.example.com", ...manyNames]).pem],
])("refuses a file and says: %s", async (reason, content) => {
	await save({ "bad.pem": content, "good.pem": issue(["blog.example.com"]).pem });
	expect([served(), served("blog.example.com")]).toEqual([undefined, expect.any(String)]);
	expect(`${dir.find("shop.example.com", nowMs).problem} ${dir.problem}`).toContain(reason);
});

test("refuses only the weak pairs among many, also at the next scan", async () => {
	const hosts = Array.from({ length: 70 }, (_, index) => `host${index + 100}.example.com`);
	const weakHosts = hosts.filter((_, index) => index === 31 || index === 66);
	const files = hosts.map((host) => [`${host}.pem`, issue([host], 10, weakHosts.includes(host) ? weakKey : key).pem]);
	const unserved = () => hosts.filter((host) => served(host) === undefined);

	await save(Object.fromEntries(files));
	expect(unserved()).toEqual(weakHosts);

	await save({ "shop.pem": pem });
	expect(unserved()).toEqual(weakHosts);
	for (const host of weakHosts) expect(dir.find(host, nowMs).problem).toContain("key too small");
});

test("finds the key of a certificate whose own file has another one", async () => {
	await save({ "a.pem": chain + weakKey, "b.key": key });
	expect(served()).toBe(pem);
});

test("a balancer has nothing before its start, and reports a file that has expired", async () => {
	await save({ "user/site.pem": pem, "user/locked.key": lockedKey });
	const client = createClient({ address: `unix://${path}/no-agent` });
	const settings = { dataDir: path, keyFile: join(path, "key"), dir: join(path, "user"), acme: undefined };
	const clock = new FakeClock(nowMs + 11 * 86_400_000);
	const certificates = createCertificates(settings, {
		client,
		clock,
		activity: new Activity(clock),
		random: fakeRandom(1),
		log: silentLogger,
		onChange() {},
	});

	certificates.setHosts(new Set(["shop.example.com"]));
	expect(certificates.state()).toEqual({ certificates: new Map(), problems: new Map(), thumbprint: undefined });
	await certificates.start();
	void certificates.run(new AbortController().signal);

	const { problems, certificates: found } = certificates.state();
	await certificates.close();
	client.close();
	expect(found.get("shop.example.com")).toMatchObject({ source: "file", pem });
	expect(problems.get("shop.example.com")).toMatch(
		/site.pem expired on 2026-01-11 00:00 UTC; .*locked.key: its private key has a password/,
	);
});
