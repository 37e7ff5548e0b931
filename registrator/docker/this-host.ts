import { execFile } from "node:child_process";
import { lookup } from "node:dns/promises";
import { hostname } from "node:os";
import { promisify } from "node:util";

/** The machine that the registrator runs on. */
export interface ThisHost {
	/** The first part of each service ID, unless `-owner` is given. */
	readonly name: string;
	/** The address at which published ports can be reached, or empty if unknown. */
	readonly address: string;
	/**
	 * True if containers run in a virtual machine. They can then be reached only through published ports, and only from
	 * this machine.
	 */
	readonly inVirtualMachine: boolean;
}

const commandMsMax = 2_000;

/** Returns information about this machine. `compat` treats all platforms alike, as the original registrator does. */
export async function detectThisHost(
	compat: boolean,
	platform = process.platform,
	run = runCommand,
): Promise<ThisHost> {
	if (platform !== "darwin" || compat) {
		return { name: hostname(), address: await resolveHostAddress(hostname()), inVirtualMachine: false };
	}

	// Prefer `LocalHostName`, which changes only when the user edits it. A Mac's hostname changes with its network, and
	// the service IDs would change with it.
	const name = await run("scutil", ["--get", "LocalHostName"]).catch(() => "");
	return { name: name === "" ? hostname() : `${name}.local`, address: "127.0.0.1", inVirtualMachine: true };
}

async function runCommand(program: string, args: readonly string[]): Promise<string> {
	const { stdout } = await promisify(execFile)(program, args, { timeout: commandMsMax });
	return stdout.trim();
}

/**
 * Resolves a hostname to an IPv4 address, or to an empty string if the lookup fails. The original registrator registers
 * this address for ports that are bound to `0.0.0.0`.
 */
export async function resolveHostAddress(hostName: string): Promise<string> {
	try {
		return (await lookup(hostName, { family: 4 })).address;
	} catch {
		return "";
	}
}
