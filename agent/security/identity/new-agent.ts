import { createPrivateKey, type KeyObject, randomUUID } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { makeDirs, writeFileAtomic } from "../../../lib/node/index.ts";
import { createAgentKey } from "./ask-to-join.ts";

/** An agent that has not been admitted yet. */
export interface NewAgent {
	readonly nodeId: string;
	readonly privateKey: KeyObject;
}

/** The authority of a new datacenter asks like an agent, but has a file of its own, because it is never the same one. */
const fileNames = { agent: "new-agent.json", datacenter: "new-datacenter.json" } as const;

function newAgentPath(dataDir: string, kind: keyof typeof fileNames): string {
	return join(dataDir, "cluster", fileNames[kind]);
}

/**
 * Returns the ID and key with which an agent asks to join. They are stored first: if the agent is killed before it has stored the answer, it asks
 * again with the same key, and the servers recognise it although its join token is used.
 */
export async function keptNewAgent(
	dataDir: string,
	nodeId: string,
	kind: keyof typeof fileNames = "agent",
): Promise<NewAgent> {
	const path = newAgentPath(dataDir, kind);
	const kept = await readNewAgent(path);
	if (kept !== undefined && (nodeId === "" || nodeId === kept.nodeId)) return kept;
	const agent = { nodeId: nodeId || randomUUID(), privateKey: createAgentKey() };
	const privateKey = agent.privateKey.export({ type: "pkcs8", format: "pem" });
	makeDirs(join(dataDir, "cluster"), 0o700);
	await writeFileAtomic(path, JSON.stringify({ nodeId: agent.nodeId, privateKey }), { mode: 0o600 });
	return agent;
}

/** Removes what `keptNewAgent` has stored. */
export async function forgetNewAgent(dataDir: string): Promise<void> {
	await rm(newAgentPath(dataDir, "agent"), { force: true });
	await rm(newAgentPath(dataDir, "datacenter"), { force: true });
}

async function readNewAgent(path: string): Promise<NewAgent | undefined> {
	try {
		const { nodeId, privateKey } = JSON.parse(await readFile(path, "utf8")) as Record<string, string>;
		return nodeId === undefined ? undefined : { nodeId, privateKey: createPrivateKey(privateKey ?? "") };
	} catch {
		// It is missing or damaged; a new one only costs a use of the join token.
		return undefined;
	}
}
