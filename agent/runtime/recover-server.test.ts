import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger as logger } from "../../lib/log/index.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { beginWithState } from "../raft/index.ts";
import { reachableServers, recoverServer } from "./recover-server.ts";
import { openEngine } from "./state-engine.ts";

const nodeId = "b1a5c3d2-0000-0000-0000-000000000001";
let dataDir: string;
beforeEach(() => {
	dataDir = mkdtempSync(join(tmpdir(), "disco-recover-"));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

const configWith = (fields: object) =>
	({ dataDir, nodeId, advertiseAddress: "10.0.0.1", ports: { server: 8300 }, ...fields }) as RuntimeConfig;
const peersFile = () => join(dataDir, "raft", "peers.json");

/** Creates a log whose configuration has one server. */
function createLog(id: string): Promise<void> {
	const server = { id, address: "10.0.0.2:8300", voter: true };
	return beginWithState(
		{ disk: nodeDisk, dir: join(dataDir, "raft"), random: fakeRandom(1) },
		{ server, pieces: [], newestIndex: 1 },
	);
}

function recover({ isReachable = false, force = false, config = {} }) {
	const connect = async () => (isReachable ? { close: async () => {} } : Promise.reject(new Error("refused")));
	return recoverServer(configWith(config), { network: { connect } as never, force, logger });
}

test.each([{}, { isReachable: true, force: true }])("with %j, a recovery first copies the log", async (given) => {
	await createLog("other");
	const { lost, copy = "" } = (await recover(given)) ?? {};

	expect(lost).toEqual(["10.0.0.2:8300"]);
	expect([...readdirSync(copy), "peers.json"].sort()).toEqual(readdirSync(join(dataDir, "raft")));
	expect(JSON.parse(readFileSync(peersFile(), "utf8"))).toEqual([
		{ id: nodeId, address: "10.0.0.1:8300", non_voter: false },
	]);
});

test("nothing is recovered without data, while another server runs, on etcd, or after this server was given up", async () => {
	await expect(recover({})).rejects.toMatchObject({ code: "SERVER_DATA_MISSING" });

	await createLog("other");
	await expect(recover({ isReachable: true })).rejects.toMatchObject({ code: "SERVERS_ALIVE" });
	await expect(recover({ config: { engine: {} } })).rejects.toMatchObject({ code: "SERVER_DATA_MISSING" });

	writeFileSync(join(dataDir, "raft", "given-up"), "10.0.0.2:8300");
	await expect(recover({ force: true })).rejects.toMatchObject({ code: "SERVER_GIVEN_UP" });
	expect(existsSync(peersFile())).toBe(false);
});

test("the only server needs no recovery", async () => {
	await createLog(nodeId);
	expect([await recover({}), existsSync(peersFile())]).toEqual([undefined, false]);
});

test("a damaged node ID is not replaced with a new one", async () => {
	writeFileSync(join(dataDir, "node-id"), "damaged");
	await expect(recover({})).rejects.toMatchObject({ code: "DATA_FOLDER_UNUSABLE" });
});

test.each([
	[{ identity: { founding: { isRestoring: true } } }, "RESTORE_INCOMPLETE"],
	[{ identity: { founding: {} }, engine: {} }, "RESTORE_REFUSED"],
])("a server does not start without the data of its restore: %j", async (config, code) => {
	await createLog(nodeId);
	const opening = openEngine(configWith(config), { id: nodeId, address: "" }, { logger } as never);
	await expect(opening).rejects.toMatchObject({ code });
});

test("the rest of an interrupted copy does not become part of the backup", async () => {
	await createLog("other");
	mkdirSync(join(dataDir, "raft-before-recovery.partial", "leftover"), { recursive: true });

	const { copy = "" } = (await recover({})) ?? {};
	expect(readdirSync(copy)).not.toContain("leftover");
});

test("tries each server's own address, with a time limit", async () => {
	const calls: unknown[] = [];
	const connect = async (to: { port: number }, options: object) => {
		calls.push({ ...to, ...options });
		return to.port === 8300 ? { close: async () => {} } : Promise.reject(new Error("refused"));
	};

	expect(await reachableServers(["10.0.0.2:1", "[fd00::2]:8300"], { connect } as never)).toEqual(["[fd00::2]:8300"]);
	expect(calls).toEqual([
		{ host: "10.0.0.2", port: 1, timeoutMs: 3_000 },
		{ host: "fd00::2", port: 8300, timeoutMs: 3_000 },
	]);
});
