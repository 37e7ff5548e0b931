import { join } from "node:path";
import type { Disk } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { GossipConfig } from "../../config/index.ts";
import { Keyring } from "../index.ts";

/** A pool's keys and the function that stores them. */
export interface PersistedKeyring {
	readonly keyring: Keyring | undefined;
	/** Stores the keys. Called after they have been changed through the pool. */
	save(): Promise<void>;
}

/**
 * Reads the gossip keys from the data directory (`serf/NAME.keyring`: a JSON array of base64 keys, primary first, mode
 * 0600). If that file is missing, or blank after a power cut, the configured key is used and stored there. Fails with
 * `KEYRING_FILE_INVALID` if the file is invalid, because an agent that has lost its keys must not send unencrypted
 * messages.
 */
export async function openKeyring(
	config: GossipConfig,
	{
		dataDir,
		name,
		isUserKey = true,
	}: {
		readonly dataDir: string;
		readonly name: string;
		/**
		 * Whether the user configured the key. If so, a warning is logged when the file's keys override it. False if the
		 * key comes from the identity file, where it may simply be older than the pool's keys.
		 */
		readonly isUserKey?: boolean;
	},
	disk: Disk,
	logger: Logger,
): Promise<PersistedKeyring> {
	const file = dataDir === "" || !config.persistsKeyring ? undefined : join(dataDir, "serf", `${name}.keyring`);
	const configured = config.key === "" ? undefined : new Uint8Array(Buffer.from(config.key, "base64"));
	const stored =
		file === undefined
			? undefined
			: await readKeyring(file, disk, { hasConfiguredKey: configured !== undefined, logger });
	const keyring = stored ?? (configured === undefined ? undefined : new Keyring(configured));

	const save = async () => {
		if (file === undefined || keyring === undefined) return;
		const keys = keyring.keys.map((key) => Buffer.from(key).toString("base64"));
		await disk.makeDir(join(dataDir, "serf"));
		await disk.writeAtomic(file, new TextEncoder().encode(JSON.stringify(keys)), 0o600);
	};

	const isConfiguredKeyIgnored = stored !== undefined && configured !== undefined && !stored.has(configured);
	if (isUserKey && isConfiguredKeyIgnored)
		logger.warn(
			"the configured gossip key is ignored, because the data directory has other keys; change keys with `disco keyring`",
			{ file },
		);

	if (stored === undefined) await save();
	return { keyring, save };
}

/** Reads the keyring file. Errors and log lines must not include its content, which is secret. */
async function readKeyring(
	file: string,
	disk: Disk,
	{ hasConfiguredKey, logger }: { readonly hasConfiguredKey: boolean; readonly logger: Logger },
): Promise<Keyring | undefined> {
	const content = await disk.read(file);
	if (content === undefined) return undefined;

	// A power cut can leave an empty file, or one full of zero bytes.
	if (content.every((byte) => byte === 0)) {
		if (hasConfiguredKey) {
			logger.error(
				"the gossip keyring file is empty; using the configured key. Reinstall any other keys with `disco keyring`",
				{ file },
			);
			return undefined;
		}
		throw new DiscoError(
			"KEYRING_FILE_INVALID",
			`${file} is empty, and the gossip keys are lost; start once with -encrypt=KEY, using the key that the other agents use`,
		);
	}

	const invalidFile = (problem: string) =>
		new DiscoError("KEYRING_FILE_INVALID", `${file} ${problem}; it must be a JSON array of base64 keys, primary first`);

	let keys: unknown;
	try {
		keys = JSON.parse(new TextDecoder().decode(content));
	} catch {
		throw invalidFile("is not JSON");
	}
	if (!Array.isArray(keys) || keys.length === 0 || !keys.every((key) => typeof key === "string"))
		throw invalidFile("has no keys");

	const [primary = new Uint8Array(), ...others] = keys.map((key: string) => new Uint8Array(Buffer.from(key, "base64")));
	try {
		return new Keyring(primary, others);
	} catch {
		throw invalidFile("has a key that is not 16, 24 or 32 bytes long");
	}
}
