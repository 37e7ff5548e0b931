import { createSocket, type Socket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { isIPv6 } from "node:net";
import { formatDialError } from "./go-errors.ts";
import { type Outcome, type Probe, timeoutMsDefault } from "./plan.ts";
import { describeInvalidTarget, splitHostPort, type Target } from "./target.ts";

/**
 * Sends an empty datagram to the target. The check is critical if the host reports that the port is closed (ICMP port
 * unreachable). Silence counts as passing, because most UDP services do not reply to an empty datagram.
 */
export const udpCheck: Probe = async (plan, signal) => {
	const target = plan.target ?? "";
	const parsed = splitHostPort(target);
	if (parsed === undefined) return { status: "critical", output: describeInvalidTarget("udp", target) };
	if (parsed.port === 0) {
		return { status: "critical", output: `dial udp ${target}: port 0 cannot be reached; specify the service's port` };
	}

	try {
		return await sendEmptyDatagram(plan, signal, target, { host: await resolveHost(parsed.host), port: parsed.port });
	} catch (error) {
		return { status: "critical", output: formatDialError("udp", target, error) };
	}
};

/** Resolves a host name. Prefers IPv4, for compatibility with older versions of disco. */
async function resolveHost(host: string): Promise<string> {
	const addresses = await lookup(host, { all: true });
	const chosen = addresses.find(({ family }) => family === 4) ?? addresses[0];
	return chosen?.address ?? host;
}

/**
 * Sends an empty datagram and waits for a reply or a "port unreachable" error. Rejects if the socket cannot be
 * connected.
 */
function sendEmptyDatagram(
	{ timeoutMs, intervalMs }: { readonly timeoutMs: number; readonly intervalMs: number },
	signal: AbortSignal,
	target: string,
	{ host, port }: Target,
): Promise<Outcome> {
	const passing: Outcome = { status: "passing", output: `UDP connect ${target}: Success` };
	const socket = createSocket(isIPv6(host) ? "udp6" : "udp4");
	let timer: NodeJS.Timeout | undefined;
	let finish: (outcome: Outcome) => void = () => {};
	let isFinished = false;
	// The outcome of an aborted probe is ignored, so its status does not matter.
	const abort = () => finish(passing);

	const result = new Promise<Outcome>((resolve, reject) => {
		finish = resolve;
		let isConnected = false;

		// This listener stays until the socket is closed, because a late error without a listener would crash the process.
		socket.on("error", (error) => {
			// Once the socket is connected, an error means that the host rejected the datagram.
			if (isConnected) resolve({ status: "critical", output: formatRefusedError(socket, target) });
			else reject(error);
		});
		socket.on("message", () => resolve(passing));

		socket.connect(port, host, (error?: Error) => {
			// Node passes an error to this callback, although its types do not say so.
			if (error !== undefined && error !== null) return reject(error);
			if (isFinished) return;
			isConnected = true;
			socket.send(new Uint8Array(), () => undefined);
		});

		timer = setTimeout(
			// No error arrived in time, so the check passes. `setImmediate` first lets Node read an ICMP error that may have
			// arrived while the whole process was paused.
			() => setImmediate(() => resolve(passing)),
			Math.min(timeoutMs || timeoutMsDefault, intervalMs || timeoutMsDefault),
		);
		signal.addEventListener("abort", abort, { once: true });
		if (signal.aborted) abort();
	});

	return result.finally(() => {
		isFinished = true;
		clearTimeout(timer);
		signal.removeEventListener("abort", abort);
		socket.close();
	});
}

/** Formats a closed port as a read error, as Consul does. */
function formatRefusedError(socket: Socket, target: string): string {
	const { address, port } = socket.address();
	return `read udp ${address}:${port}->${target}: read: connection refused`;
}
