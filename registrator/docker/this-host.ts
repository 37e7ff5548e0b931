import { execFile } from "node:child_process";
import { lookup } from "node:dns/promises";
import { hostname } from "node:os";
import { promisify } from "node:util";

/** The machine that the registrator runs on. */
export interface ThisHost {
	/** First part of the services' ids, unless `-owner` is given. */
	readonly name: string;
	/** Address at which published ports are reached; empty if it is not known. */
	readonly address: string;
	/** Containers run in a virtual machine, so only published ports lead to them, and only from this machine. */
	readonly inVirtualMachine: boolean;
}

const commandMsMax = 2_000;

/** Returns information about this machine. `compat` treats all platforms alike, as the original registrator does. */
export async function thisHost(compat: boolean, platform = process.platform, run = printed): Promise<ThisHost> {
	if (platform !== "darwin" || compat) {
		return { name: hostname(), address: await addressOfHost(hostname()), inVirtualMachine: false };
	}
	// The host name of a Mac changes with its network, but this name changes only if the user changes it.
	const name = await run("scutil", ["--get", "LocalHostName"]).catch(() => "");
	return { name: name === "" ? hostname() : `${name}.local`, address: "127.0.0.1", inVirtualMachine: true };
}

async function printed(program: string, words: readonly string[]): Promise<string> {
	const { stdout } = await promisify(execFile)(program, words, { timeout: commandMsMax });
	return stdout.trim();
}

/**
 * Returns the IPv4 address that the host's name resolves to, which the original registrator registers for `0.0.0.0`; empty if it
 * does not resolve.
 */
export async function addressOfHost(hostName: string): Promise<string> {
	try {
		return (await lookup(hostName, { family: 4 })).address;
	} catch {
		return "";
	}
}
