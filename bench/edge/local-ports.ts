import { readFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

const postsPerSecond = 2_000;
/** This is longer than TIME_WAIT, so that the number of used ports reaches its maximum. */
const durationMs = 70_000;
const openMax = 64;

/** Sends POSTs at a fixed rate, and reports the peak number of local ports used by their connections to `target`. */
export async function localPortsReport(port: number, host: string, target: string): Promise<string> {
	const agent = new Agent({ keepAlive: true });
	const counts = { sent: 0, succeeded: 0, failed: 0 };
	const open = () => counts.sent - counts.succeeded - counts.failed;
	const post = () => {
		counts.sent++;
		request({ host: "127.0.0.1", port, method: "POST", headers: { host }, agent }, (response) => {
			counts[response.resume().statusCode === 200 ? "succeeded" : "failed"]++;
		})
			.on("error", () => counts.failed++)
			.end("amount=5");
	};

	let portsMax = 0;
	const sampling = setInterval(() => {
		portsMax = Math.max(portsMax, socketsTo(target));
	}, 5_000);
	const beganMs = performance.now();
	for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs = performance.now() - beganMs) {
		while (counts.sent < (elapsedMs * postsPerSecond) / 1000 && open() < openMax) post();
		await sleep(2);
	}
	clearInterval(sampling);

	const { succeeded, failed } = counts;
	agent.destroy();
	const rate = Math.round((1000 * succeeded) / durationMs);
	return `${rate} POSTs a second for ${durationMs / 1000} s: ${failed} failed, at most ${portsMax} local ports in use`;
}

/** Counts this network's TCP sockets to an IPv4 address, including those in TIME_WAIT. */
function socketsTo(address: string): number {
	const hex = Buffer.from(address.split(".").map(Number).toReversed()).toString("hex").toUpperCase();
	const rows = readFileSync("/proc/net/tcp", "utf8").split("\n");
	return rows.filter((row) => row.trim().split(/ +/)[2]?.startsWith(`${hex}:`)).length;
}
