import fs, { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join as joinPath } from "node:path";
import { createServer, type Server } from "node:tls";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { read, startServer, write } from "../../../agent/datacenter/testing/test-server.ts";
import { caHash, encodeJoinToken, joinProtocol, readIdentity } from "../../../agent/enrollment/identity/index.ts";
import { readStoredServers } from "../../../agent/raft/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeDisk, nodeRandom } from "../../../lib/node/index.ts";
import { createCa, createKeyPair, signCertificate } from "../../../lib/x509/index.ts";
import type { Command, CommandIo } from "../../command.ts";
import { init } from "./init.ts";
import { join } from "./join.ts";

const host = "127.0.138.20";
const dir = mkdtempSync(joinPath(tmpdir(), "disco-interrupted-"));
const real = { rename: fs.promises.rename, rm: fs.promises.rm };
/** Number of steps until the command is interrupted. */
let stepsLeft = Number.POSITIVE_INFINITY;
let server: Server;
let joinToken = "";

function step(): void {
	if (--stepsLeft === 0) throw new Error("killed");
}

/**
 * Every write by these commands ends with renaming or removing a file. This wrapper lets the test kill the command
 * before or after that step.
 */
function interruptible<Given extends readonly unknown[], Result>(act: (...given: Given) => Promise<Result>) {
	return async (...given: Given): Promise<Result> => {
		step();
		const result = await act(...given);
		step();
		return result;
	};
}

/** Starts a server that admits only the first agent to ask, and accepts any number of retries from that agent. */
async function startAdmitting() {
	const validity = { days: 90, nowMs: Date.now() };
	const ca = createCa({ commonName: "disco dc1" }, validity);
	const keys = createKeyPair();
	const subject = { commonName: "s1", dnsNames: ["server.dc1.consul"] };
	const certificate = signCertificate(ca, { publicKey: keys.publicKey, subject, ...validity });
	const options = { cert: certificate + ca.certificate, key: keys.privateKey, ALPNProtocols: [joinProtocol] };
	const admitted = new Map<string, string>();

	server = createServer(options, (socket) => {
		socket.on("error", () => undefined);
		socket.on("data", (line) => {
			const { node, nodeId, publicKey } = JSON.parse(line.toString());
			const isKnown = (admitted.get(node) ?? publicKey) === publicKey;
			admitted.set(node, publicKey);

			const own = signCertificate(ca, { publicKey, subject: { commonName: nodeId }, ...validity });
			const admission = {
				kind: "client",
				datacenter: "dc1",
				domain: "consul",
				authorities: [ca.certificate],
				certificate: own,
				gossipKey: "a".repeat(43),
				join: [],
				servers: [],
				tokens: { agent: "a", dns: "d" },
			};

			socket.end(JSON.stringify(isKnown ? { error: "", admission } : { error: "the join token was used already" }));
		});
	});

	await new Promise<void>((resolve) => server.listen(0, host, resolve));
	joinToken = encodeJoinToken({
		kind: "client",
		id: "01abcdef",
		secret: Buffer.alloc(16, 7),
		datacenter: "dc1",
		domain: "consul",
		authorityHash: caHash(ca.certificate),
		servers: [`${host}:${(server.address() as AddressInfo).port}`],
	});
}

beforeAll(async () => {
	await startAdmitting();
	Object.assign(fs.promises, { rename: interruptible(real.rename), rm: interruptible(real.rm) });
	syncBuiltinESMExports();
});
afterEach(() => {
	stepsLeft = Number.POSITIVE_INFINITY;
});
afterAll(() => {
	Object.assign(fs.promises, real);
	syncBuiltinESMExports();
	server.close();
	rmSync(dir, { recursive: true });
});

/**
 * Runs a command with `-prepare`, interrupts it at each step in turn, and then runs it again. `check` verifies the
 * result.
 */
async function interruptAtEachStep(
	command: Command,
	words: readonly string[],
	check: (place: Place) => Promise<void> | void,
) {
	for (let steps = 1; ; steps++) {
		const name = `${words[0]?.replaceAll(/\W/g, "").slice(0, 8)}-${steps}`;
		const dataDir = joinPath(dir, name);
		const io: CommandIo = {
			stdout: () => undefined,
			stderr: () => undefined,
			stdin: async () => Buffer.alloc(0),
			env: { HOME: joinPath(dir, `home-${name}`) },
		};
		const run = () =>
			command.run([...words, "-prepare", `-data-dir=${dataDir}`, `-node=${name}`, `-bind=${host}`], io, "disco");
		stepsLeft = steps;
		const first = await run().catch((error: Error) => error);
		stepsLeft = Number.POSITIVE_INFINITY;
		if (first instanceof Error) expect(first.message).toContain("killed");
		expect(await run()).toBe(0);
		await check({ dataDir, home: io.env["HOME"] ?? "" });
		if (!(first instanceof Error)) return steps;
	}
}

interface Place {
	readonly dataDir: string;
	readonly home: string;
}

it("continues an interrupted init, and keeps the management token that it has shown", async () => {
	const steps = await interruptAtEachStep(init, ["-datacenter=dc1"], ({ dataDir, home }) => {
		const { token } = JSON.parse(fs.readFileSync(joinPath(home, ".config/disco/profile.json"), "utf8"));
		expect(readIdentity(dataDir)?.founding).toEqual({ managementToken: token });
	});
	expect(steps).toBeGreaterThan(4);
});

it("continues an interrupted join, whose token admits only one agent", async () => {
	const steps = await interruptAtEachStep(join, [joinToken], ({ dataDir }) => {
		expect(readIdentity(dataDir)).toMatchObject({ kind: "client", tokens: { agent: "a" } });
		expect(existsSync(joinPath(dataDir, "cluster", "new-agent.json"))).toBe(false);
	});
	expect(steps).toBeGreaterThan(6);
});

it("continues an interrupted restore, and never runs with a part of the data", async () => {
	const { endpoints } = await startServer();
	await endpoints.kv.write({ operation: "set", key: "a", flags: 0n, value: Buffer.from("1") }, write);
	const pieces: Uint8Array[] = [];
	for await (const piece of (await endpoints.snapshot.save(read)).archive) pieces.push(piece);

	const backup = joinPath(dir, "backup.snap");
	writeFileSync(backup, Buffer.concat(pieces));

	const steps = await interruptAtEachStep(init, [`-restore=${backup}`], async ({ dataDir }) => {
		const identity = readIdentity(dataDir);
		expect(identity?.founding).toEqual({ managementToken: expect.any(String) });
		const options = { disk: nodeDisk, dir: joinPath(dataDir, "raft"), random: nodeRandom };
		const servers = await readStoredServers({ ...options, onRepaired: (text) => silentLogger.error(text) });
		expect(servers).toMatchObject([{ id: identity?.nodeId, address: `${host}:8300`, voter: true }]);
	});

	expect(steps).toBeGreaterThan(10);
});
