import { createSocket } from "node:dgram";
import { Agent as KeptConnections, request } from "node:http";

/** The responses that a light client received while other clients overloaded the agent. */
export interface WitnessReport {
	/** Latencies of its HTTP requests in milliseconds, sorted. */
	readonly times: readonly number[];
	/** Number of its HTTP requests that did not return 200, by reason. */
	readonly failures: Readonly<Record<string, number>>;
	readonly dnsAsked: number;
	readonly dnsAnswered: number;
}

interface Witness {
	/** Returns what was seen since the last call. */
	report(): WitnessReport;
	stop(): void;
}

const pauseMs = 50;
const patienceMs = 10_000;

/**
 * Sends an HTTP request and a DNS query every 50 ms. It alternates between reads and writes, and sends half of them on
 * new connections.
 */
export function startWitness(host: string, localAddress: string): Witness {
	const kept = new KeptConnections({ keepAlive: true, maxSockets: 4 });
	const dns = createSocket("udp4").bind(0, localAddress);
	let seen = nothing();
	let count = 0;
	dns.on("message", () => seen.dnsAnswered++);

	const send = async () => {
		const number = count++;
		const method = number % 2 === 0 ? "PUT" : "GET";
		const startMs = performance.now();
		seen.dnsAsked++;
		dns.send(question, 8600, host);
		const outcome = await ask(method, { host, localAddress, agent: number % 4 < 2 ? kept : false });
		if (outcome === "200") seen.times.push(performance.now() - startMs);
		else seen.failures[outcome] = (seen.failures[outcome] ?? 0) + 1;
	};

	const timer = setInterval(() => void send(), pauseMs);
	return {
		report() {
			const { times, ...rest } = seen;
			seen = nothing();
			return { times: times.sort((a, b) => a - b), ...rest };
		},
		stop() {
			clearInterval(timer);
			kept.destroy();
			dns.close();
		},
	};
}

function nothing() {
	return { times: [] as number[], failures: {} as Record<string, number>, dnsAsked: 0, dnsAnswered: 0 };
}

/** Asks for the addresses of the service `consul`. */
const question = Buffer.concat([
	Buffer.from([0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]),
	...["consul", "service", "consul"].flatMap((label) => [Buffer.from([label.length]), Buffer.from(label)]),
	Buffer.from([0, 0, 1, 0, 1]),
]);

/** Returns the status of the response, or the error. */
function ask(
	method: string,
	from: { readonly host: string; readonly localAddress: string; readonly agent: KeptConnections | false },
): Promise<string> {
	return new Promise((resolve) => {
		const options = { ...from, port: 8500, method, path: "/v1/kv/witness", timeout: patienceMs };
		const outgoing = request(options, (response) => {
			response.resume();
			response.on("end", () => resolve(String(response.statusCode)));
			response.on("error", (error) => resolve(error.message));
		});
		outgoing.on("timeout", () => outgoing.destroy(new Error("no answer")));
		outgoing.on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
		outgoing.end(method === "PUT" ? "x" : undefined);
	});
}
