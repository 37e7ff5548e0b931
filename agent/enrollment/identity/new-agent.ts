import { createPrivateKey, type KeyObject, randomUUID } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { makeDirs, writeFileAtomic } from "../../../lib/node/index.ts";
import { createAgentKey } from "./join-request.ts";

/** An agent that has not been admitted yet. */
export interface NewAgent {
	readonly nodeId: string;
	readonly privateKey: KeyObject;
}

/**
 * The files that hold the ID and key during a join. A new datacenter's CA requests admission like an agent, but uses a
 * separate file, because it must never share an agent's ID and key.
 */
const fileNames = { agent: "new-agent.json", datacenter: "new-datacenter.json" } as const;

function newAgentPath(dataDir: string, kind: keyof typeof fileNames): string {
	return join(dataDir, "cluster", fileNames[kind]);
}

/**
 * Returns the ID and key for an agent's join request. If `nodeId` is empty, a random one is used. They are stored
 * before the request is sent, so an agent that is killed before it has stored the response retries with the same key.
 * The servers then recognize it even though its join token is used up.
 */
export async function loadOrCreateNewAgent(
	dataDir: string,
	nodeId: string,
	kind: keyof typeof fileNames = "agent",
): Promise<NewAgent> {
	const path = newAgentPath(dataDir, kind);
	const stored = await readNewAgent(path);
	if (stored !== undefined && (nodeId === "" || nodeId === stored.nodeId)) return stored;

	const agent = { nodeId: nodeId || randomUUID(), privateKey: createAgentKey() };
	const privateKey = agent.privateKey.export({ type: "pkcs8", format: "pem" });
	makeDirs(join(dataDir, "cluster"), 0o700);
	await writeFileAtomic(path, JSON.stringify({ nodeId: agent.nodeId, privateKey }), { mode: 0o600 });
	return agent;
}

/** Removes the files that `loadOrCreateNewAgent` has written. */
export async function forgetNewAgent(dataDir: string): Promise<void> {
	await rm(newAgentPath(dataDir, "agent"), { force: true });
	await rm(newAgentPath(dataDir, "datacenter"), { force: true });
}

async function readNewAgent(path: string): Promise<NewAgent | undefined> {
	try {
		const { nodeId, privateKey } = JSON.parse(await readFile(path, "utf8")) as Record<string, string>;
		return nodeId === undefined ? undefined : { nodeId, privateKey: createPrivateKey(privateKey ?? "") };
	} catch {
		// The file is missing or damaged, so let the caller create a new key. At worst, that uses the join token once more.
		return undefined;
	}
}
