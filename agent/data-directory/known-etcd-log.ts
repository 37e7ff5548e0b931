import { join } from "node:path";
import { nodeDisk } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { KnownLog } from "../etcd/index.ts";

/** The lines of this file are the prefix and the ID of the log in etcd that the server has used last. */
const fileName = "etcd-log";

type Settings = Pick<RuntimeConfig, "dataDir"> & { readonly engine?: { readonly prefix: string } | undefined };

/** Returns the log that this server has used under its configured prefix, if it has a data directory. */
export async function readKnownLog({ dataDir, engine }: Settings): Promise<KnownLog | undefined> {
	if (dataDir === "") return undefined;

	const path = join(dataDir, fileName);
	const [prefix, id] = new TextDecoder().decode(await nodeDisk.read(path)).split("\n");
	return prefix === engine?.prefix && id !== undefined ? { id, path } : undefined;
}

/** Records the log's ID, so that the server notices after a restart if that log is gone. */
export async function recordKnownLog(settings: Settings, id: string): Promise<void> {
	const { dataDir, engine } = settings;
	if (dataDir === "" || (await readKnownLog(settings))?.id === id) return;
	await nodeDisk.writeAtomic(join(dataDir, fileName), new TextEncoder().encode(`${engine?.prefix}\n${id}\n`));
}
