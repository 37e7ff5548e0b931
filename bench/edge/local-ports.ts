import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { startCrowd } from "../../test/support/crowd/index.ts";

const postsPerSecond = 2_000;
/** This is longer than TIME_WAIT, so that the number of used ports reaches its maximum. */
const durationMs = 70_000;
const openMax = 64;

/** Sends POSTs at a fixed rate, and reports the peak number of local ports used by their connections to `target`. */
export async function localPortsReport(port: number, host: string, target: string): Promise<string> {
	const sites = [{ url: `http://${host}/`, address: `127.0.0.1:${port}` }];
	const crowd = await startCrowd({ sites, kinds: ["post"], perSecond: postsPerSecond, openMax });

	let portsMax = 0;
	const sampling = setInterval(() => {
		portsMax = Math.max(portsMax, socketsTo(target));
	}, 5_000);
	await sleep(durationMs);
	clearInterval(sampling);

	const { visits, failed } = await crowd.stop();
	const rate = Math.round((1000 * (visits - failed)) / durationMs);
	return `${rate} POSTs a second for ${durationMs / 1000} s: ${failed} failed, at most ${portsMax} local ports in use`;
}

/** Counts this network's TCP sockets to an IPv4 address, including those in TIME_WAIT. */
function socketsTo(address: string): number {
	const hex = Buffer.from(address.split(".").map(Number).toReversed()).toString("hex").toUpperCase();
	const rows = readFileSync("/proc/net/tcp", "utf8").split("\n");
	return rows.filter((row) => row.trim().split(/ +/)[2]?.startsWith(`${hex}:`)).length;
}
