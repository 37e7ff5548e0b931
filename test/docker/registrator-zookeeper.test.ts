import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Backend } from "../../registrator/backends/backend.ts";
import { openBackend } from "../../registrator/backends/open.ts";
import { newHost } from "../support/addresses.ts";
import { type Background, background, eventually, succeed } from "../support/programs.ts";
import { plainService } from "./registrator-world.ts";

// Tests the ZooKeeper backend with a real server. It needs no engine, only the installed tools.

const host = newHost();

describe("zookeeper://", () => {
	let dir: string;
	let server: Background;
	const opened: Backend[] = [];
	const open = async (path: string, compat = false) => {
		const backend = openBackend(`zookeeper://${host}:2181${path}`, {}, { ttlSeconds: 0, compat });
		opened.push(backend);
		// A server that has just started can take longer to create a session than the 3 s that one call waits.
		await eventually("a session", async () => {
			await backend.ping();
			return true;
		});
		return backend;
	};
	const serve = async (sessionMsMax = 4_000) => {
		const env = { SESSION_MS_MAX: String(sessionMsMax) };
		server = background("bash", ["scripts/zookeeper.sh", dir, host], { env });
		await eventually("ZooKeeper serves", async () => {
			await succeed("bash", ["scripts/zookeeper.sh", "ask", host]);
			return true;
		});
	};

	beforeAll(async () => {
		dir = await mkdtemp(join(tmpdir(), "disco-zookeeper-"));
		await serve();
	});
	afterAll(async () => {
		for (const backend of opened) backend.close();
		await server?.stop();
		if (dir !== undefined) await rm(dir, { recursive: true });
	});

	it("writes, lists, changes and removes entries; the node of a name is removed with its last service", async () => {
		const backend = await open("/pre/fix");
		const service = { ...plainService, tags: ["a"], meta: { region: "eu" } };
		const entry = backend.toRegistryEntry(service);
		expect(entry.key).toBe("/pre/fix/api/[2001:db8::1]:80");
		expect(JSON.parse(entry.fingerprint)).toEqual({
			Name: "api",
			IP: "2001:db8::1",
			PublicPort: 80,
			PrivatePort: 80,
			ContainerID: "inner",
			Tags: ["a"],
			Attrs: { region: "eu" },
		});

		const second = { ...service, port: 81 };
		await Promise.all([backend.register(service), backend.register(second)]);
		const listed = async () => (await backend.list()).map(({ key, fingerprint }) => ({ key, fingerprint })).sort(byKey);
		const shown = ({ key, fingerprint }: typeof entry) => ({ key, fingerprint });
		expect(await listed()).toEqual([shown(entry), shown(backend.toRegistryEntry(second))]);

		const changed = { ...service, tags: ["b"] };
		await backend.register(changed);
		expect(await listed()).toEqual([shown(backend.toRegistryEntry(changed)), shown(backend.toRegistryEntry(second))]);

		await backend.deregister(entry);
		await backend.deregister(entry);
		expect(await listed()).toEqual([shown(backend.toRegistryEntry(second))]);

		await backend.deregister(backend.toRegistryEntry(second));
		expect(await backend.list()).toEqual([]);
	});

	it("registering and removing services with the same name at the same time loses none", async () => {
		const backend = await open("/churn");
		const services = Array.from({ length: 8 }, (_, index) => ({ ...plainService, port: 8000 + index }));
		for (let turn = 0; turn < 20; turn++) {
			const [first, ...rest] = turn % 2 === 0 ? services : [...services].reverse();
			if (first === undefined) return;
			await backend.register(first);
			await Promise.all([
				backend.deregister(backend.toRegistryEntry(first)),
				...rest.map((each) => backend.register(each)),
			]);
			expect((await backend.list()).length).toBe(rest.length);
			await Promise.all(rest.map((each) => backend.deregister(backend.toRegistryEntry(each))));
			expect(await backend.list()).toEqual([]);
		}
	});

	it("a restarted registrator takes over its entries, and entries without an owner are removed", async () => {
		const before = await open("/session");
		await before.register(plainService);
		await before.register({ ...plainService, port: 81 });
		const after = await open("/session");
		await after.register(plainService);
		before.close();
		const left = await eventually("the session of before ends", async () => {
			const entries = await after.list();
			return entries.length === 1 && entries;
		});
		expect(left[0]?.key).toBe(after.toRegistryEntry(plainService).key);
	});

	it("errors while the server is away can be retried, and the session continues afterwards", async () => {
		// The session has to outlast a first connection to which the starting server never replies.
		await server.stop();
		await serve(10_000);
		const backend = await open("/away");
		await backend.register(plainService);
		await server.stop("SIGKILL");
		await expect(backend.register({ ...plainService, port: 81 })).rejects.toMatchObject({
			code: "ZOOKEEPER_UNREACHABLE",
			retryable: true,
		});

		await serve(10_000);
		await eventually("it is reached again", async () => {
			await backend.ping();
			return true;
		});
		expect((await backend.list()).map(({ key }) => key)).toEqual([backend.toRegistryEntry(plainService).key]);
	});

	it("reconnects if the server accepts a connection and never replies, as it does while it starts", async () => {
		const sockets: Socket[] = [];
		const proxy = createServer((socket) => {
			// The first connection gets no reply, and the second gets only a partial one.
			const count = sockets.push(socket);
			if (count === 2) socket.write(Buffer.of(0, 0, 0, 37, 0));
			if (count <= 2) return;
			const toServer = connect(2181, host);
			sockets.push(toServer);
			socket.pipe(toServer).pipe(socket);
		}).listen(0, host);

		await once(proxy, "listening");
		const { port } = proxy.address() as AddressInfo;
		const backend = openBackend(`zookeeper://${host}:${port}/silent`, {}, { ttlSeconds: 0, compat: false });

		try {
			await eventually("it is reached", async () => {
				await backend.ping();
				return true;
			});
			expect(sockets).toHaveLength(4);
		} finally {
			backend.close();
			proxy.close();
			for (const socket of sockets) socket.destroy();
		}
	});

	it("with -compat only the last element of the path is created", async () => {
		const deep = await open("/no/such", true);
		await expect(deep.register(plainService)).rejects.toMatchObject({ code: "ZOOKEEPER_REFUSED" });
		const flat = await open("/flat", true);
		await flat.register(plainService);
		expect(await flat.list()).toHaveLength(1);
	});
});

function byKey(a: { readonly key: string }, b: { readonly key: string }): number {
	return a.key < b.key ? -1 : 1;
}
