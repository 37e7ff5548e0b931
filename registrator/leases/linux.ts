import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { createTimeoutSignal } from "../../lib/async/timeout-signal.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { findBridge, gatewayAddress } from "../../lib/node/bridges.ts";
import { forwardingEntries, hostNetwork } from "../outage/index.ts";
import type { Device, LeaseKernel, LeaseRoute } from "./kernel.ts";
import { claimsRange } from "./range.ts";
import { buildEntriesScript, buildTableScript, table } from "./ruleset.ts";

/** Marks our routes. No routing daemon uses this number. */
const routeProtocol = "213";
const programTimeoutMs = 10_000;
const outputBytesMax = 64 * 1024 * 1024;
/** A connection within the machine needs no time, unless a firewall drops it. */
const connectTimeoutMs = 200;
/** The bit of CAP_NET_ADMIN in a capability mask. */
const netAdmin = 1n << 12n;

/** A route as `ip -json` prints it. */
interface PrintedRoute {
	readonly dst: string;
	readonly type?: string;
	readonly dev?: string;
	readonly protocol?: string;
	readonly prefsrc?: string;
	readonly metric?: number;
}

/** Changes the network of this process with the programs `nft` and `ip`. */
export const linuxKernel: LeaseKernel = {
	hasDockerBridge: () => gatewayAddress() !== undefined,
	findBridge,
	findDevice(bridge, mac) {
		const name = new Map(forwardingEntries(bridge)).get(mac);
		return name === undefined ? undefined : readDevice(name);
	},
	probe: (address) => hostNetwork.probe([address]),
	exists,
	summarizeRoutes: () => readFileSync("/proc/net/route", "utf8"),
	readRoutes,
	addRoutes,
	writeTable: (routes) => runNft(buildTableScript(routes)),
	extendTable: (routes) => runNft(buildEntriesScript(routes)),
	removeTable: () => runNft(`add table ${table}\ndelete table ${table}\n`),
	watchFirewall,
	arrives,
};

/** Returns undefined if the interface has gone, or if its name would need quoting. */
function readDevice(name: string): Device | undefined {
	if (!/^[\w.-]+$/.test(name)) return undefined;

	try {
		return { name, index: Number(readFileSync(`/sys/class/net/${name}/ifindex`, "utf8")) };
	} catch (error) {
		if (["ENOENT", "ENODEV", "EINVAL"].includes(errorCode(error) ?? "")) return undefined;
		throw error;
	}
}

function exists({ name, index }: Device): boolean {
	return readDevice(name)?.index === index;
}

/** The metric of a lease's route is its container's address, so the table can be derived from the routes. */
const toMetric = (address: string) => Buffer.from(address.split(".").map(Number)).readUInt32BE();
const toAddress = (metric: number) => [24, 16, 8, 0].map((shift) => (metric >>> shift) & 255).join(".");

async function readRoutes(): ReturnType<LeaseKernel["readRoutes"]> {
	const output = await run("ip", ["-4", "-json", "route", "show", "table", "all", "root", "240.0.0.0/4"]);
	const all: readonly PrintedRoute[] = JSON.parse(output || "[]");

	const routes = all.flatMap(({ protocol, dst, dev = "", metric = 0, prefsrc }): LeaseRoute[] => {
		const device = protocol === routeProtocol ? readDevice(dev) : undefined;
		return device && prefsrc ? [{ lease: dst, device, address: toAddress(metric), gateway: prefsrc }] : [];
	});

	// A route that only discards packets, as for reserved ranges, loses nothing.
	const deliversPackets = ({ type = "unicast" }: PrintedRoute) => type === "unicast" || type === "local";
	const conflict = all.find(
		(each) => each.protocol !== routeProtocol && deliversPackets(each) && claimsRange(each.dst),
	);
	return { routes, conflict: conflict?.dst };
}

async function addRoutes(routes: readonly LeaseRoute[]): Promise<void> {
	if (routes.length === 0) return;

	// The table "local" precedes the rules of VPNs. "ifINDEX" cannot name a later interface with the same name.
	const lines = routes.map(
		({ lease, device, address, gateway }) =>
			`route replace ${lease} dev if${device.index} src ${gateway} metric ${toMetric(address)} proto ${routeProtocol} table local\n`,
	);

	try {
		await run("ip", ["-batch", "-"], lines.join(""));
	} catch (error) {
		const remaining = routes.filter(({ device }) => exists(device) && isUp(device));
		if (remaining.length === routes.length) throw error;
		await addRoutes(remaining);
	}
}

/** An interface goes down just before it is deleted. */
function isUp({ name }: Device): boolean {
	try {
		return (Number(readFileSync(`/sys/class/net/${name}/flags`, "utf8")) & 1) === 1;
	} catch (error) {
		if (["ENOENT", "ENODEV", "EINVAL"].includes(errorCode(error) ?? "")) return false;
		throw error;
	}
}

/** Returns whether this process has the capability NET_ADMIN. */
export function mayChangeNetwork(): boolean {
	const [, effective = "0"] = /^CapEff:\s*(\w+)/m.exec(readFileSync("/proc/self/status", "utf8")) ?? [];
	return (BigInt(`0x${effective}`) & netAdmin) !== 0n;
}

async function runNft(script: string): Promise<void> {
	if (!mayChangeNetwork()) throw new DiscoError("LEASES_NOT_PERMITTED", "the capability NET_ADMIN is missing");

	// nft reads a script from a pipe, but refuses the socket that Node would give it.
	await run("sh", ["-c", "cat | nft -f -"], script, "nft");
}

/** Ordinary users have no sbin directory in their path, and neither program needs our tokens. */
function programEnvironment() {
	return { PATH: `${process.env["PATH"] ?? "/usr/bin:/bin"}:/usr/sbin:/sbin`, LC_ALL: "C" };
}

function run(program: string, args: readonly string[], input = "", title = program): Promise<string> {
	const options = { env: programEnvironment(), timeout: programTimeoutMs, maxBuffer: outputBytesMax };

	return new Promise((resolve, reject) => {
		const child = execFile(program, args, options, (error, stdout, stderr) => {
			if (error === null) return resolve(stdout);
			const reason = stderr.split("\n", 1)[0]?.slice(0, 300) || errorMessage(error).split("\n", 1)[0];
			reject(new DiscoError("LEASES_FAILED", `${title} has failed: ${reason}`, { cause: error }));
		});
		// A program that does not read all of its input has failed, which its exit reports.
		child.stdin?.on("error", () => {}).end(input);
	});
}

function watchFirewall(onChange: (isTableLost: boolean) => void, signal: AbortSignal): Promise<string> {
	// With --terse, nft does not load the elements of other programs' sets.
	const child = spawn("nft", ["--terse", "monitor"], {
		env: programEnvironment(),
		stdio: ["ignore", "pipe", "ignore"],
		signal,
	});

	// nft prints an error if it has missed events.
	createInterface(child.stdout).on("line", (line) =>
		onChange(line.trim() === `delete table ${table}` || line.startsWith("# ERROR")),
	);
	return new Promise((resolve) => {
		child.on("error", (error) => resolve(errorMessage(error)));
		child.once("exit", (code, exitSignal) => resolve(exitSignal ?? `exit code ${code}`));
	});
}

async function arrives(target: string, own: string, signal: AbortSignal): Promise<boolean> {
	const server = createServer((socket) => socket.destroy());
	await once(server.listen(0, own), "listening");

	const timeout = createTimeoutSignal(signal, connectTimeoutMs);
	const socket = connect((server.address() as AddressInfo).port, target);
	try {
		return await new Promise<boolean>((resolve) => {
			server.once("connection", () => resolve(true));
			socket.on("error", () => resolve(false));
			if (timeout.signal.aborted) resolve(false);
			timeout.signal.addEventListener("abort", () => resolve(false));
		});
	} finally {
		timeout.end();
		socket.destroy();
		server.close();
	}
}
