import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectPlain, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls, createSecureContext } from "node:tls";
import { afterAll, afterEach, describe, expect, it } from "vitest";
import type { Connection } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeClock, nodeNetwork } from "../../../lib/node/index.ts";
import { connectTls as connectOverTls } from "../../../lib/tls/index.ts";
import { type TestPair, testCa } from "../../../lib/x509/testing/test-ca.ts";
import { readServedCertificate } from "../../../status/machine/certificates.ts";
import { loadAgentConfig } from "../../config/index.ts";
import { requestRecoveries } from "../../rpc/index.ts";
import { ConnectionStream } from "../../rpc/wire/connection-stream.ts";
import { firstBytes, listenOnServerPort } from "../../rpc/wire/first-byte.ts";
import { methods } from "../../rpc/wire/methods.ts";
import { bindHandler } from "../../rpc/wire/rpc.ts";
import { RpcClient } from "../../rpc/wire/rpc-client.ts";
import { RpcStream } from "../../rpc/wire/rpc-stream.ts";
import { createDeadlines } from "../../util/deadlines.ts";
import { createRpcTls, type RpcTls } from "./rpc-tls.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-rpc-tls-"));
afterAll(() => rmSync(dir, { recursive: true }));
const ends: (() => Promise<unknown>)[] = [];
afterEach(async () => {
	for (const end of ends.splice(0).reverse()) await end();
});

const ours = testCa("ours");
const others = testCa("others");
const serverPair = ours.issue(["server.dc1.consul", "localhost"]);
const clientPair = ours.issue(["client.dc1.consul", "localhost"]);

const voterId = "b1a5c3d2-0000-0000-0000-000000000001";

let fileCount = 0;
function file(text: string): string {
	const path = join(dir, `${++fileCount}.pem`);
	writeFileSync(path, text, { mode: 0o600 });
	return path;
}

const verifyAll = "verify_incoming = true verify_outgoing = true verify_server_hostname = true";

function configOf(pair: TestPair | undefined, more: string, ca = ours.cert) {
	const files = pair === undefined ? "" : `cert_file = "${file(pair.cert)}" key_file = "${file(pair.key)}"`;
	const hcl = `tls { internal_rpc { ca_file = "${file(ca)}" ${files} ${more} } }`;
	return configOfHcl(hcl);
}

function configOfHcl(hcl: string) {
	const config = loadAgentConfig(["-dev", "-hcl", hcl], { hostName: "n1", env: {}, addresses: ["10.0.0.1"] });
	if (config === undefined) throw new Error("help");
	return config;
}

/** Returns a logger that collects the warnings. */
function createRecordingLogger(): { readonly logger: Logger; readonly lines: string[] } {
	const lines: string[] = [];
	const logger = {
		...silentLogger,
		warn: (text: string, fields = {}) => lines.push(`${text} ${JSON.stringify(fields)}`),
	};
	return { logger: { ...logger, named: () => logger } as unknown as Logger, lines };
}

interface TestServer {
	readonly port: number;
	readonly tls: RpcTls;
	readonly lines: string[];
	/** The data received on Raft's connections. */
	readonly raft: string[];
}

async function startServer(
	config: ReturnType<typeof configOf>,
	port: { readonly handshakeTimeoutMs?: number } = {},
): Promise<TestServer> {
	const { logger, lines } = createRecordingLogger();
	const tls = createRpcTls(config, logger);
	const raft: string[] = [];
	const table = [
		bindHandler(methods.ping, async () => ({})),
		bindHandler(methods.recoveries, async () => ({ ID: voterId, Count: 1, ListsCaller: false })),
		bindHandler(methods.leader, async () => "x".repeat(3_000_000)),
	];

	const listener = await listenOnServerPort({
		network: nodeNetwork,
		clock: nodeClock,
		host: "127.0.0.1",
		port: 0,
		methods: new Map(table.map((method) => [method.name, method])),
		onRaft: async (connection) => {
			for await (const chunk of connection.incoming) {
				raft.push(Buffer.from(chunk).toString());
				await connection.write(chunk);
			}
		},
		onSnapshot: echoAtEnd,
		...port,
		...tls,
	});

	ends.push(() => listener.close());
	return { port: listener.local.port, tls, lines, raft };
}

/** Replies the way a restore does: only after the peer has half-closed the connection. */
async function echoAtEnd(connection: Connection): Promise<void> {
	const chunks: Uint8Array[] = [];
	for await (const chunk of connection.incoming) chunks.push(chunk);
	await connection.write(Buffer.concat(chunks));
}

function clientOf(config: ReturnType<typeof configOf>, { port }: TestServer, datacenter = "dc1") {
	const { logger, lines } = createRecordingLogger();
	const tls = createRpcTls(config, logger);
	const network = tls.networkTo(datacenter);
	const to = { host: "127.0.0.1", port };
	const rpc = new RpcClient({ network, clock: nodeClock, to });
	ends.push(() => rpc.close());
	return { rpc, tls, network, to, lines, ping: () => rpc.call(methods.ping, {}, { timeoutMs: 20_000 }) };
}

async function readAllText(connection: Connection): Promise<string> {
	const chunks: Uint8Array[] = [];
	for await (const chunk of connection.incoming) chunks.push(chunk);
	return Buffer.concat(chunks).toString();
}

/** Resolves with the received data when the server has closed the connection. */
async function untilClosed(socket: Socket): Promise<string> {
	let text = "";
	socket.on("data", (chunk: Buffer) => (text += chunk.toString("latin1")));
	socket.on("error", () => undefined);
	if (!socket.closed) await once(socket, "close");
	return text;
}

async function plainSocket(port: number): Promise<Socket> {
	const socket = connectPlain(port, "127.0.0.1");
	await once(socket, "connect");
	return socket;
}

describe("TLS between agents", () => {
	it("carries calls, Raft and snapshots, with everything verified", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const client = clientOf(configOf(clientPair, verifyAll), server);
		const query = { ...methods.leader.argument.zero, Datacenter: "dc1" };
		const many = Array.from({ length: 5 }, () => client.rpc.call(methods.leader, query, { timeoutMs: 20_000 }));
		for (const text of await Promise.all(many)) expect(text).toHaveLength(3_000_000);

		const other = clientOf(configOf(serverPair, verifyAll), server);
		const raft = await other.network.connect(other.to, { timeoutMs: 5_000 });
		await raft.write(Buffer.from("\u0001hello"));
		expect((await raft.incoming[Symbol.asyncIterator]().next()).value.toString()).toBe("hello");

		await raft.close();
		const archive = "a".repeat(2_000_000);
		const snapshot = await client.network.connect(client.to, { timeoutMs: 5_000, halfOpen: true });
		await snapshot.write(Buffer.from("\u0005"));
		await snapshot.write(Buffer.from(archive));
		await snapshot.endWrite?.();

		expect(await readAllText(snapshot)).toBe(archive);
		await snapshot.close();
		expect([...server.lines, ...client.lines, ...other.lines]).toEqual([]);
	});

	it.each([
		["consul/rpc-multi", ""],
		["consul/raft", "hello"],
	])("is spoken natively as %s", async (protocol, text) => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const socket = connectTls({
			host: "127.0.0.1",
			port: server.port,
			ca: [ours.cert],
			...serverPair,
			servername: "server.dc1.consul",
			ALPNProtocols: [protocol],
		});

		await once(socket, "secureConnect");
		if (text === "") {
			// The server replies to a yamux ping.
			socket.write(Buffer.from("000200010000000000000007", "hex"));
			const [response] = await once(socket, "data");
			expect(response.toString("hex")).toBe("000200020000000000000007");
		} else {
			socket.write(text);
			expect((await once(socket, "data")).toString()).toBe(text);
		}

		socket.destroy();
	});

	it("is used by who wants to and not by others, unless verify_incoming is set", async () => {
		const server = await startServer(configOf(serverPair, ""));
		expect(await clientOf(configOfHcl(""), server).ping()).toEqual({});
		expect(await clientOf(configOf(undefined, "verify_outgoing = true"), server).ping()).toEqual({});
		expect(server.lines).toEqual([]);
	});

	const refusals: readonly (readonly [
		string,
		{ readonly server?: TestPair; readonly client?: TestPair; readonly ca?: string; readonly options?: string },
		{ readonly server?: RegExp; readonly client?: RegExp },
	])[] = [
		["without TLS", { options: "" }, { server: /does not use TLS.*verify_outgoing = true/ }],
		[
			"without a certificate",
			{ client: undefined as never, options: "verify_outgoing = true" },
			{ server: /did not present a certificate/ },
		],
		[
			"of another authority",
			{ client: others.issue(["client.dc1.consul"]) },
			{ server: /not issued by any CA in ca_file/ },
		],
		[
			"past its time",
			{ client: ours.issue(["client.dc1.consul"], { agedDays: 9 }) },
			{ server: /has expired: CN=.* was valid until 20/ },
		],
		[
			"for servers only",
			{ client: ours.issue(["client.dc1.consul"], { usages: ["server"] }) },
			{ server: /for the wrong role/ },
		],
		["(server) of another authority", { ca: others.cert }, { client: /not issued by any CA in ca_file/ }],
		[
			"(server) past its time",
			{ server: ours.issue(["server.dc1.consul"], { agedDays: 9 }) },
			{ client: /has expired: CN=.* was valid until 20/ },
		],
		["(server) that is a client's", { server: clientPair }, { client: /different name.*server\.dc1\.consul/ }],
		[
			"(server) of another datacenter",
			{ server: ours.issue(["server.dc2.consul"]) },
			{ client: /different name.*server\.dc1\.consul/ },
		],
		[
			"(server) for clients only",
			{ server: ours.issue(["server.dc1.consul"], { usages: ["client"] }) },
			{ client: /for the wrong role/ },
		],
	];
	it.each(refusals)("a peer %s is refused, and the log says why", async (_, wrong, said) => {
		const server = await startServer(configOf(wrong.server ?? serverPair, verifyAll));
		const pair = "client" in wrong ? wrong.client : clientPair;
		const config = configOf(pair, wrong.options ?? verifyAll, wrong.ca);
		const client = clientOf(config, server);
		await expect(client.ping()).rejects.toMatchObject({
			code: expect.stringMatching(/^(?:CONNECTION_REFUSED|CONNECTION_LOST)$/),
		});
		if (said.server !== undefined) expect(server.lines.join("\n")).toMatch(said.server);
		if (said.client !== undefined) expect(client.lines.join("\n")).toMatch(said.client);
		const all = [...server.lines, ...client.lines].join("\n");
		expect(all).not.toMatch(/PRIVATE|BEGIN/);
	});

	it("checks names by the datacenter that is connected to", async () => {
		const server = await startServer(configOf(ours.issue(["server.dc2.consul"]), verifyAll));
		const config = configOf(clientPair, verifyAll);
		expect(await clientOf(config, server, "dc2").ping()).toEqual({});
		await expect(clientOf(config, server, "dc1").ping()).rejects.toThrow(/different name/);
	});

	it("a client's certificate does not speak Raft", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const client = clientOf(configOf(clientPair, verifyAll), server);
		const raft = await client.network.connect(client.to, { timeoutMs: 5_000 });
		await raft.write(Buffer.from("\u0001hello"));
		await expect(readAllText(raft)).rejects.toMatchObject({ code: "CONNECTION_LOST" });
		expect(server.raft).toEqual([]);
		expect(server.lines.join("\n")).toMatch(/is not valid for server\.dc1\.consul/);
		expect(await client.ping()).toEqual({});
	});

	it("a client of Consul without a certificate may only ask for one", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const plain = await nodeNetwork.connect({ host: "127.0.0.1", port: server.port }, { timeoutMs: 5_000 });
		await plain.write(Uint8Array.of(firstBytes.tlsWithoutCertificate));
		const connection = await connectOverTls(plain, {
			context: createSecureContext({ ca: ours.cert }),
			serverName: "server.dc1.consul",
			timeoutMs: 5_000,
			halfOpen: false,
			onSilentEnd: () => new DiscoError("CONNECTION_LOST", "no answer"),
		});
		const stream = new RpcStream(new ConnectionStream(connection), createDeadlines(nodeClock));
		await expect(stream.call(methods.ping, {}, { timeoutMs: 5_000 })).rejects.toThrow("can't find service Status.Ping");
		await connection.close();
	});

	it("accepts clients signed by a second CA, but not as servers", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		server.tls.acceptClientsOf([others.cert]);
		const posing = configOf(others.issue(["server.dc1.consul", "client.dc1.consul"]), verifyAll);
		const client = clientOf(posing, server);
		expect(await client.ping()).toEqual({});
		const raft = await client.network.connect(client.to, { timeoutMs: 5_000 });
		await raft.write(Buffer.from("\u0001hello"));
		await expect(readAllText(raft)).rejects.toMatchObject({ code: "CONNECTION_LOST" });
		expect(server.lines.join("\n")).toMatch(/comes from auto_encrypt/);
		expect(await clientOf(configOf(clientPair, verifyAll), server).ping()).toEqual({});
	});

	it("a server without TLS is not spoken to by who wants TLS", async () => {
		const server = await startServer(configOfHcl(""));
		const client = clientOf(configOf(clientPair, verifyAll), server);
		await expect(client.ping()).rejects.toMatchObject({ code: "CONNECTION_REFUSED" });
		expect(client.lines.join("\n")).toMatch(/or does not use TLS/);
		expect(server.lines.join("\n")).toMatch(/set cert_file and key_file/);
	});

	it("takes new files for new connections; those that are there go on", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const client = clientOf(configOf(clientPair, verifyAll), server);
		expect(await client.ping()).toEqual({});

		server.tls.prepareReload(configOf(others.issue(["server.dc1.consul"]), verifyAll, others.cert))();
		expect(await client.ping()).toEqual({});
		await expect(clientOf(configOf(clientPair, verifyAll), server).ping()).rejects.toThrow(
			/not issued by any CA in ca_file/,
		);

		const renewed = configOf(others.issue(["client.dc1.consul"]), verifyAll, others.cert);
		expect(await clientOf(renewed, server).ping()).toEqual({});
		client.tls.prepareReload(renewed)();

		const again = new RpcClient({ network: client.network, clock: nodeClock, to: client.to });
		ends.push(() => again.close());
		expect(await again.call(methods.ping, {}, { timeoutMs: 20_000 })).toEqual({});
	});

	it("closes the open connections of an agent that was removed, and no others", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		let removed = "";
		const closeRefused = server.tls.setCertificateCheck(({ subjectAltName = "" }) =>
			removed !== "" && subjectAltName.includes(removed) ? "it was removed" : undefined,
		);

		const open = async (pair: TestPair) => {
			const client = clientOf(configOf(pair, verifyAll), server);
			const connection = await client.network.connect(client.to, { timeoutMs: 5_000 });
			await connection.write(Buffer.from("\u0001hello"));
			const incoming = connection.incoming[Symbol.asyncIterator]();
			await incoming.next();
			return { connection, incoming };
		};

		const gone = await open(ours.issue(["server.dc1.consul", "gone.example"]));
		const other = await open(serverPair);
		closeRefused();
		removed = "gone.example";
		closeRefused();
		expect((await gone.incoming.next()).done).toBe(true);

		await other.connection.write(Buffer.from("again"));
		expect((await other.incoming.next()).value?.toString()).toBe("again");
		await other.connection.close();
	});

	it("replaces its connections to servers when it stops trusting one of the CAs", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const client = clientOf(configOf(clientPair, verifyAll, ours.cert), server);
		const both = { ca: [ours.cert, others.cert], cert: clientPair.cert, key: clientPair.key };
		let replaced = 0;

		const trusting = (ca: readonly string[]) => {
			const config = configOf(clientPair, verifyAll);
			const internalRpc = { ...config.tls.internalRpc, caFile: "", texts: { ...both, ca } };
			client.tls.prepareReload({ ...config, tls: { ...config.tls, internalRpc } })();
			return replaced;
		};

		trusting([ours.cert]);
		client.network.onChanged?.(async () => void replaced++);
		expect(trusting([ours.cert, others.cert])).toBe(0);
		expect(trusting([ours.cert])).toBe(1);
		expect(trusting([ours.cert])).toBe(1);
		expect(trusting([others.cert, ours.cert])).toBe(1);
	});

	it("a file that cannot be used leaves what is in force", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const broken = configOf({ ...serverPair, key: clientPair.key }, verifyAll);
		expect(() => server.tls.prepareReload(broken)).toThrow(/is not the private key of/);
		expect(await clientOf(configOf(clientPair, verifyAll), server).ping()).toEqual({});
	});
});

describe("hostile peers", () => {
	it("TLS within TLS is refused", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const client = clientOf(configOf(clientPair, verifyAll), server);
		const connection = await client.network.connect(client.to, { timeoutMs: 5_000 });
		await connection.write(Buffer.from("\u0003\u0016\u0003\u0001"));
		await expect(readAllText(connection)).rejects.toMatchObject({ code: "CONNECTION_LOST" });
		expect(server.lines.join("\n")).toMatch(/within TLS/);
	});

	it.each([
		"\u0003garbage, garbage, garbage",
		"\u0003\u0016\u0003\u0001\u0000\u0005hello",
		"\u0016\u0003\u0001zz",
		"\u0003",
	])("what is no handshake is closed (%j)", async (text) => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const socket = await plainSocket(server.port);
		socket.end(text, "latin1");
		await untilClosed(socket);
		expect(await clientOf(configOf(clientPair, verifyAll), server).ping()).toEqual({});
	});

	it("a handshake that is never finished is ended", async () => {
		const server = await startServer(configOf(serverPair, verifyAll));
		const sockets = await Promise.all(Array.from({ length: 99 }, () => plainSocket(server.port)));
		const closed = Promise.all(sockets.map(untilClosed));
		for (const socket of sockets) socket.write(Buffer.of(3, 0x16, 3, 1));
		// Other clients can connect meanwhile.
		expect(await clientOf(configOf(clientPair, verifyAll), server).ping()).toEqual({});
		await closed;
		expect(server.lines.join("\n")).toMatch(/took too long/);
	});

	it("is ended by the port's own time, too", async () => {
		const server = await startServer(configOf(serverPair, verifyAll), { handshakeTimeoutMs: 300 });
		for (const text of ["", "\u0003", "\u0003\u0016\u0003\u0001", "\u0016\u0003\u0001"]) {
			const socket = await plainSocket(server.port);
			socket.write(text, "latin1");
			await untilClosed(socket);
		}
	});

	it("handshakes count among the 100 connections of an address", async () => {
		const server = await startServer(configOf(serverPair, ""));
		const sockets = await Promise.all(Array.from({ length: 100 }, () => plainSocket(server.port)));

		await Promise.all(
			sockets.map((socket) => {
				// Send a yamux ping. Once it has been acknowledged, the connection has no time limit.
				socket.write(Buffer.from("04000200010000000000000007", "hex"));
				return once(socket, "data");
			}),
		);

		const client = clientOf(configOf(clientPair, "verify_outgoing = true"), server);
		await expect(client.ping()).rejects.toMatchObject({ code: "CONNECTION_REFUSED" });
		for (const socket of sockets) socket.destroy();
		await Promise.all(sockets.map(untilClosed));
		await expect.poll(() => client.ping().catch(errorMessage), { timeout: 20_000 }).toEqual({});
	});
});

it("a server logs nothing when another agent reads the dates of its certificate", async () => {
	const config = configOf(serverPair, verifyAll);
	const { logger, lines } = createRecordingLogger();
	const tls = createRpcTls(config, logger);
	const admissions: Promise<unknown>[] = [];
	const listener = await listenOnServerPort({
		network: nodeNetwork,
		clock: nodeClock,
		host: "127.0.0.1",
		port: 0,
		methods: new Map(),
		onRaft: async () => undefined,
		...tls,
		admit(connection) {
			const admitted = tls.admit(connection);
			admissions.push(admitted);
			return admitted;
		},
	});

	ends.push(() => listener.close());
	const found = await readServedCertificate("127.0.0.1", listener.local.port, { source: "port", isServerPort: true });
	expect(found?.notAfterMs).toBeGreaterThan(Date.now());
	expect(await Promise.all(admissions)).toHaveLength(1);
	expect(lines).toEqual([]);
});

describe("a server of a secure cluster that asks a voter about recoveries", () => {
	const uris = [`urn:uuid:${voterId}`];

	async function ask({ port }: TestServer) {
		const config = configOf(serverPair, verifyAll);
		const identity = { kind: "server" } as NonNullable<typeof config.identity>;
		const tls = createRpcTls({ ...config, identity }, silentLogger);
		const connection = await tls.connectAnonymously({ id: voterId, address: `127.0.0.1:${port}` }, 20_000);
		return requestRecoveries(connection, { callerId: "self", timeoutMs: 20_000 }, nodeClock);
	}

	it("gets the report although its own certificate is revoked", async () => {
		const server = await startServer(configOf(ours.issue(["server.dc1.consul"], { uris }), verifyAll));
		server.tls.setCertificateCheck(() => "its agent was removed from the cluster");
		expect(await ask(server)).toEqual({ id: voterId, recoveryCount: 1, listsCaller: false });
	});

	it.each([
		["another server", ours.issue(["server.dc1.consul"], { uris: [`urn:uuid:${voterId.replace("b1", "c2")}`] })],
		["a server without an ID", serverPair],
		["a client agent", ours.issue(["client.dc1.consul"], { uris })],
		["a server of another CA", others.issue(["server.dc1.consul"], { uris })],
		["a server without TLS", undefined],
	])("gets no report from %s at the voter's address", async (_, pair) => {
		const server = await startServer(configOf(pair, ""));
		await expect(ask(server)).rejects.toMatchObject({ code: "CONNECTION_REFUSED" });
	});
});
