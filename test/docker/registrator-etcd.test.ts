import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Backend } from "../../registrator/backends/backend.ts";
import { openBackend } from "../../registrator/backends/open.ts";
import { newHost } from "../support/addresses.ts";
import { type Background, background, eventually } from "../support/programs.ts";
import { plainService as service } from "./registrator-world.ts";

// Tests the etcd backends with a real server, with and without its v2 API. They need no engine, only the installed
// tools.

describe.each([
	{ api: "v3 alone", host: newHost(), enableV2: false, schemes: ["etcd", "etcd3"] },
	{ api: "v2 and v3", host: newHost(), enableV2: true, schemes: ["etcd", "etcd2", "etcd3"] },
])("etcd with $api", ({ host, enableV2, schemes }) => {
	let dir: string;
	let server: Background;
	const opened: Backend[] = [];
	const open = async (scheme: string, ttlSeconds = 0) => {
		const backend = openBackend(`${scheme}://${host}:2379/services`, {}, { ttlSeconds, compat: false });
		opened.push(backend);
		await backend.ping();
		return backend;
	};

	beforeAll(async () => {
		dir = await mkdtemp(join(tmpdir(), "disco-etcd-"));
		const [client, peer] = [`http://${host}:2379`, `http://${host}:2380`];
		server = background("etcd", [
			...(enableV2 ? ["--enable-v2"] : []),
			...["--data-dir", dir, "--log-level", "error", "--initial-cluster", `default=${peer}`],
			...["--listen-client-urls", client, "--advertise-client-urls", client],
			...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
		]);
		await eventually("etcd answers", () => open("etcd3"));
	});
	afterAll(async () => {
		for (const backend of opened) backend.close();
		await server?.stop();
		if (dir !== undefined) await rm(dir, { recursive: true });
	});

	it.each(schemes)("%s:// writes, lists and removes", async (scheme) => {
		const backend = await open(scheme);
		const entry = backend.toRegistryEntry(service);
		expect(entry).toMatchObject({ key: "/services/api/host:web:80", fingerprint: "[2001:db8::1]:80" });
		await backend.register(service);
		expect(await backend.list()).toEqual([entry]);
		await backend.register({ ...service, port: 81 });
		expect((await backend.list())[0]?.fingerprint).toBe("[2001:db8::1]:81");
		await backend.deregister(entry);
		await backend.deregister(entry);
		expect(await backend.list()).toEqual([]);
	});

	it.each(schemes)("%s:// entries expire if they are not refreshed", async (scheme) => {
		const backend = await open(scheme, 2);
		await backend.register(service);
		await backend.register({ ...service, id: "host:web:81" });
		const refreshed = setInterval(() => void backend.register(service).catch(() => {}), 500);
		try {
			await eventually("only the refreshed one is left", async () => {
				expect((await backend.list()).map(({ id }) => id)).toEqual(["host:web:80"]);
				return true;
			});
		} finally {
			clearInterval(refreshed);
		}
		await eventually("nothing is left", async () => (await backend.list()).length === 0);
	});

	it("skydns2:// writes entries for SkyDNS and CoreDNS", async () => {
		const uri = `skydns2://${host}:2379/cluster.local`;
		const skyDns = openBackend(uri, {}, { ttlSeconds: 600, compat: false });
		const expiring = openBackend(uri, {}, { ttlSeconds: 2, compat: false });
		opened.push(skyDns, expiring);
		await skyDns.ping();
		await expiring.ping();
		await skyDns.register({ ...service, id: "web-1" });

		expect(await skyDns.list()).toEqual([
			{
				key: "/skydns/local/cluster/api/web-1",
				id: "web-1",
				name: "api",
				fingerprint: JSON.stringify({ host: service.address, port: 80 }),
			},
		]);

		await expiring.register({ ...service, id: "web-1" });
		await eventually("it expires", async () => (await skyDns.list()).length === 0);
		await skyDns.register(service);
		await skyDns.deregister(skyDns.toRegistryEntry(service));
		expect(await skyDns.list()).toEqual([]);
	});

	it("etcd:// writes where readers of this server look", async () => {
		await (await open("etcd")).register(service);
		const other = await open(enableV2 ? "etcd2" : "etcd3");
		expect((await other.list()).map(({ id }) => id)).toEqual(["host:web:80"]);
		await other.deregister(other.toRegistryEntry(service));
	});

	it("etcd2:// reports whether the server supports what it needs", async () => {
		const opening = open("etcd2");
		if (enableV2) await opening;
		else await expect(opening).rejects.toMatchObject({ code: "ETCD_V2_ABSENT" });
	});
});

it("etcd with a configuration file: the message names the option that enables its v3 API", async () => {
	const dir = await mkdtemp(join(tmpdir(), "disco-etcd-"));
	const host = newHost();
	const [client, peer] = [`http://${host}:2379`, `http://${host}:2380`];

	const start = async (name: string, more: object) => {
		const urls = { "listen-client-urls": client, "advertise-client-urls": client, "listen-peer-urls": peer };
		const initial = { "initial-advertise-peer-urls": peer, "initial-cluster": `default=${peer}` };
		const file = join(dir, `${name}.yaml`);
		await writeFile(file, JSON.stringify({ "data-dir": join(dir, name), logger: "zap", ...urls, ...initial, ...more }));
		const server = background("etcd", ["--config-file", file]);
		await eventually("etcd answers", async () => (await fetch(`${client}/version`)).ok);
		return server;
	};

	const open = async () => {
		const backend = openBackend(
			`etcd://${client.slice("http://".length)}/services`,
			{},
			{ ttlSeconds: 0, compat: false },
		);
		await backend.ping().finally(() => backend.close());
	};

	const without = await start("without", {});
	await expect(open()).rejects.toThrow("enable-grpc-gateway: true");
	await without.stop();

	const enabled = await start("enabled", { "enable-grpc-gateway": true });
	await open();
	await enabled.stop();
	await rm(dir, { recursive: true });
});
