import { formatUtcTime, readTraefikStore, storeImport } from "../../../balancer/index.ts";
import type { Client } from "../../../client/index.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import type { CommandIo } from "../../command.ts";
import { defaultKeyFiles } from "./key-files.ts";

interface Context {
	readonly client: Client;
	readonly io: CommandIo;
	readonly dry: boolean;
	/** The value of `-key-file`. */
	readonly keyFile: string | undefined;
}

/**
 * Imports all usable certificates from Traefik's `acme.json` atomically. Returns the report lines for the imported and
 * the skipped certificates. Errors: `IMPORT_INVALID`, and those of `storeImport`.
 */
export async function importAcme(
	document: unknown,
	{ client, io, dry, keyFile }: Context,
): Promise<{ imported: readonly string[]; leftOut: readonly string[] }> {
	const { certificates, leftOut } = readTraefikStore(document, nodeClock.nowMs());
	const keyFiles = keyFile === undefined ? defaultKeyFiles(io.env) : [keyFile];
	if (certificates.length > 0)
		await storeImport(certificates, { client, clock: nodeClock, random: nodeRandom, keyFiles, dry });

	const imported = certificates.map(
		({ names, notAfterMs }) => `certificate for ${names.join(", ")}, valid until ${formatUtcTime(notAfterMs)}`,
	);
	return { imported, leftOut };
}
