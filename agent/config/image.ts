import { accessSync, constants, existsSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import {
	formatInterfaceAddress,
	type InterfaceAddress,
	interfaceAddresses,
} from "../../lib/address-templates/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

// The conventions of Consul's official image. They apply only if edge/consul/ has set DISCO_IMAGE_COMMAND to the
// first word of the container's command: `agent` or `consul`.

type Variables = Readonly<Record<string, string | undefined>>;

/** The configuration's files and directories, in the order in which they are read. */
interface ConfigSources {
	readonly paths: readonly string[];
	/**
	 * The text of `CONSUL_LOCAL_CONFIG`, and the file to which Consul's image writes it. disco does not write the file,
	 * because the directory is often read-only.
	 */
	readonly local?: { readonly path: string; readonly text: string };
}

/** Returns the sources of the configuration. `flagPaths` holds the values of `-config-file` and `-config-dir`. */
export function configSources(flagPaths: readonly string[], env: Variables): ConfigSources {
	const command = env["DISCO_IMAGE_COMMAND"];
	if (!command) return { paths: flagPaths };

	const dir = resolve(env["CONSUL_CONFIG_DIR"] || "/consul/config");
	const text = env["CONSUL_LOCAL_CONFIG"];
	const local = text ? { local: { path: join(dir, "local.json"), text } } : {};

	// Consul's image does not read the configuration directory when the command is `consul agent`, so users of that
	// command can pick one of several files in it with `-config-file`.
	if (command === "consul" && flagPaths.length > 0) return { paths: flagPaths, ...local };

	// Read the directory first. If it does not exist, only the text of `CONSUL_LOCAL_CONFIG` is left to read.
	const imagePath = existsSync(dir) ? dir : local.local?.path;
	return {
		paths:
			imagePath === undefined ? flagPaths : [imagePath, ...flagPaths.filter((path) => resolve(path) !== imagePath)],
		...local,
	};
}

/** The facts about the machine that the image's conventions depend on. */
export interface ImageHost {
	readonly env: Variables;
	readonly interfaceAddresses?: readonly InterfaceAddress[];
	/** Returns whether the agent can create files in a directory, and whether those files outlive the container. */
	readonly dirFacts?: (path: string) => { readonly isWritable: boolean; readonly isInVolume: boolean };
}

/**
 * Returns the settings that Consul's image passes as flags. They override the configuration files (`files`) and are
 * overridden by the command line (`flags`). Fails with `CONFIG_INVALID`.
 */
export function imageFragment(
	{
		files,
		flags,
		dev,
	}: { readonly files: readonly Fragment[]; readonly flags: readonly Fragment[]; readonly dev: boolean },
	host: ImageHost,
	warn: (text: string) => void,
): Fragment {
	if (!host.env["DISCO_IMAGE_COMMAND"]) return {};

	const bind = interfaceAddress("CONSUL_BIND_INTERFACE", host);
	const client = interfaceAddress("CONSUL_CLIENT_INTERFACE", host);

	const needsDataDir = !dev && !flags.some((fragment) => fragment.data_dir);
	const configured = files.findLast((fragment) => fragment.data_dir)?.data_dir;

	return {
		...(bind === undefined ? {} : { bind_addr: bind }),
		...(client === undefined ? {} : { client_addr: client }),
		...(needsDataDir ? { data_dir: chooseDataDir(configured, host, warn) } : {}),
	};
}

function interfaceAddress(variable: string, host: ImageHost): string | undefined {
	const interfaceName = host.env[variable];
	if (!interfaceName) return undefined;

	const ipv4Addresses = (host.interfaceAddresses ?? interfaceAddresses()).filter(({ version }) => version === 4);
	const found = ipv4Addresses.find(({ name }) => name === interfaceName);
	if (found !== undefined) return formatInterfaceAddress(found);

	const names = [...new Set(ipv4Addresses.map(({ name }) => name))].join(", ");
	throw new DiscoError(
		"CONFIG_INVALID",
		`${variable}: there is no interface "${interfaceName}" with an IPv4 address; use one of ${names}`,
	);
}

/**
 * Chooses the data directory. Consul's image ignores `data_dir` in configuration files, so existing files often specify
 * a directory that cannot work. The configured directory is therefore used only if it is writable and in a volume,
 * where it may already hold disco's state.
 */
function chooseDataDir(
	configured: string | undefined,
	{ env, dirFacts = inspectDir }: ImageHost,
	warn: (text: string) => void,
): string {
	const fromEnv = env["CONSUL_DATA_DIR"];
	if (!fromEnv && configured !== undefined) {
		const { isWritable, isInVolume } = dirFacts(configured);
		if (isWritable && isInVolume) return configured;
	}

	const dir = fromEnv || "/consul/data";
	if (!dirFacts(dir).isWritable) {
		const advice = `make the container's user the owner of the mounted directory with chown -R ${process.getuid?.()}, or use a named volume`;
		throw new DiscoError("CONFIG_INVALID", `cannot write to the data directory ${dir}; ${advice}`);
	}

	if (configured !== undefined && resolve(configured) !== resolve(dir))
		warn(
			`data_dir: ${dir} is used instead of ${configured}, as in Consul's image; to use another directory, set -data-dir`,
		);
	return dir;
}

/**
 * Inspects a directory or, if it does not exist yet, its nearest existing parent. A path is in a volume if it is on a
 * different device than `/`.
 */
function inspectDir(path: string) {
	let existing = resolve(path);
	while (!existsSync(existing)) existing = dirname(existing);
	const isInVolume = statSync(existing).dev !== statSync("/").dev;

	try {
		accessSync(existing, constants.W_OK);
		return { isWritable: true, isInVolume };
	} catch {
		return { isWritable: false, isInVolume };
	}
}
