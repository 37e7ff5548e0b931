import { expect, it } from "vitest";
import { Activity, type Clock } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock as clock, nodeRandom as random } from "../../lib/node/index.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { createCertificates } from "./certificates.ts";
import { LocalCopies, type SharedKey } from "./copies.ts";
import { commandStore } from "./renewal-requests.ts";
import { rotateRouteKeys } from "./rotation.ts";
import { loadSharedSecret } from "./secret.ts";
import { ensureSharedKey } from "./shared-key.ts";
import { storeImport } from "./store-import.ts";
import { storeKeys } from "./store-keys.ts";

const entry = storeKeys.imported("a");

/** Stores a private key, which is encrypted with the file `key`. */
async function prepare() {
	const dir = scratchDir({ other: Buffer.alloc(32).toString("base64") });
	const agent = await startEmbeddedAgent();
	const dependencies = { client: agent.client, clock, random };
	const store = commandStore(dependencies);

	const load = (name: string) => loadSharedSecret(dir.path(name), commandStore(dependencies), random);
	const secret = await load("key");
	await agent.direct.kv.put(entry, secret.seal("private", entry));

	const distribute = async (key: string) => dir.write("key", key);
	const rotate = (name: string) =>
		rotateRouteKeys({ ...dependencies, keyFile: dir.path(name), force: false, distribute });
	return { ...agent, dir, store, secret, load, rotate };
}

it("the secret is private, and binds each value to its key and a new nonce", async () => {
	const { dir, secret } = await prepare();

	expect(dir.isPrivate("key")).toBe(true);
	expect(secret.open(secret.seal("x", "a"), "b")).toBeUndefined();
	expect(secret.seal("x", "a")).not.toBe(secret.seal("x", "a"));
});

it.each(["load", "rotate"] as const)("refuses to %s another secret", async (action) => {
	const world = await prepare();

	await expect(world[action]("other")).rejects.toMatchObject({ code: "ROUTES_SECRET" });
	expect((await world.load("key")).open(await world.store.fetchText(entry), entry)).toBe("private");
});

it("an interrupted rotation loses no key, and the second one retires the old secret", async () => {
	const { dir, replies, store, secret, load, rotate } = await prepare();
	replies[`GET /v1/kv/${entry}`] = 500;
	await expect(rotate("key")).rejects.toThrow("500");
	expect(dir.isPrivate("key.previous")).toBe(true);

	replies[`GET /v1/kv/${entry}`] = undefined;
	await rotate("key");
	const sealed = await store.fetchText(entry);
	expect([secret.open(sealed, entry), (await load("key")).open(sealed, entry)]).toEqual([undefined, "private"]);
	expect(dir.list()).toEqual(["key", "other"]);
});

it("the store keeps a record that another balancer creates meanwhile", async () => {
	const { replies, direct, store } = await prepare();
	const { account } = storeKeys;
	replies["PUT /v1/txn"] = async () => void (await direct.kv.put(account, '{"by":"them"}'));

	await store.update([account], () => (store.get(account) ? undefined : { [account]: { by: "us" } }));
	expect(await store.fetchText(account)).toBe('{"by":"them"}');
});

it("a damaged shared key does not replace the local copy", async () => {
	const { dir, direct, store, secret } = await prepare();
	const copies = new LocalCopies<SharedKey>(dir.path(), silentLogger);
	const kind = { key: storeKeys.account, create: () => ({ publicPart: "new", privateKey: "new" }) };
	await direct.kv.put(kind.key, JSON.stringify({ publicPart: "stored", sealed: "damaged" }));

	await expect(ensureSharedKey(kind, { records: store, secret, copies })).rejects.toThrow("is damaged");
	expect([...copies.entries()]).toEqual([]);
});

it("a dry import checks the key file, and stores nothing", async () => {
	const { dir, client, store } = await prepare();
	const certificates = [{ source: "file", pem: "key", notAfterMs: 0 }] as const;
	const importWith = (name: string) =>
		storeImport(certificates, { client, clock, random, keyFiles: [dir.path(name)], dry: true });

	await expect(importWith("other")).rejects.toThrow("a different secret");
	await importWith("key");
	expect(await store.list(storeKeys.imported(""))).toEqual([entry]);
});

it("a running balancer follows a rotation with a certificate from the new CA", async ({ signal, onTestFinished }) => {
	const { dir, client, rotate } = await prepare();
	const settings = { dataDir: dir.path(), keyFile: dir.path("key"), dir: undefined, acme: undefined };
	const activity = new Activity(clock);
	const certificates = createCertificates(settings, {
		client,
		clock,
		activity,
		random,
		log: silentLogger,
		onChange() {},
	});
	const pem = () => certificates.state().certificates.get("a.localhost")?.pem;

	await certificates.start();
	const running = certificates.run(signal);
	onTestFinished(() => certificates.close().then(() => running));
	certificates.setHosts(new Set(["a.localhost"]));
	await expect.poll(pem).toBeDefined();

	const first = pem();
	await rotate("key");
	await expect.poll(() => pem() ?? first).not.toBe(first);
});

it("an idle balancer renews a certificate at its next idle tick", async ({ signal, onTestFinished }) => {
	const { dir, client } = await prepare();
	const simulated = new FakeClock(Date.now());
	let skippedMs = 0;
	const skipping: Clock = {
		nowMs: () => simulated.nowMs() + skippedMs,
		monotonicMs: () => simulated.monotonicMs(),
		// Work that only yields to the event loop must not wait for the test.
		after: (delayMs, callback) => (delayMs === 0 ? clock : simulated).after(delayMs, callback),
	};

	const settings = { dataDir: dir.path(), keyFile: dir.path("key"), dir: undefined, acme: undefined };
	const deps = { client, clock: skipping, activity: new Activity(skipping), random, log: silentLogger, onChange() {} };
	const certificates = createCertificates(settings, deps);
	const notAfterMs = () => certificates.state().certificates.get("a.localhost")?.notAfterMs ?? 0;

	await certificates.start();
	const running = certificates.run(signal);
	onTestFinished(() => certificates.close().then(() => running));
	certificates.setHosts(new Set(["a.localhost"]));
	await expect.poll(notAfterMs).toBeGreaterThan(0);
	await simulated.advanceAsync(60_100);

	const first = notAfterMs();
	skippedMs = first - simulated.nowMs() - 86_400_000;
	await simulated.advanceAsync(30_000);
	await expect.poll(notAfterMs).toBeGreaterThan(first);
});
