import type { Socket } from "node:dgram";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import type { Address } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { admitClients } from "../../lib/node/admit-clients.ts";
import type { FairQueue } from "../util/fair-queue/index.ts";
import { type ClientResponder, createGuard } from "./guard.ts";
import { createReadableLookup, type ReadableLookup } from "./readable-lookup.ts";
import { createResponder } from "./responder.ts";
import type { ResponderDependencies } from "./responder-dependencies.ts";
import { withStaleAnswers } from "./stale-answers.ts";
import { createTcpService, type TcpService } from "./tcp.ts";
import { createUdpSocket } from "./udp.ts";

export interface DnsServerDependencies extends ResponderDependencies {
	/** Addresses to listen on, over UDP and TCP; port 0 selects a free port. */
	readonly listen: readonly Address[];
	/** Decides which clients may query the server; the others get no response. By default, all may. */
	readonly admits?: (client: string) => boolean;
	/** While the agent is busy, questions over TCP wait in this queue. Without it, they are answered immediately. */
	readonly queue?: FairQueue;
}

export interface DnsServer {
	/**
	 * Opens all sockets. On failure, closes the sockets that it already opened and throws `ADDRESS_IN_USE`,
	 * `ADDRESS_NOT_AVAILABLE` or `DNS_LISTEN_FAILED`.
	 */
	start(): Promise<void>;
	/** Stops without waiting for pending questions, because clients retry. Idempotent. */
	close(): Promise<void>;
	/** The addresses that the server listens on, with the actual ports; empty before `start`. */
	readonly addresses: readonly Address[];
	/** Looks up a name and returns the answer in human-readable form. */
	readonly lookUp: ReadableLookup;
	/** Number of stale answers that were sent because the lookup failed (`stale_if_error`). */
	readonly staleCount: () => number;
	/** Number of questions that were dropped because their client exceeded its limit (`client_rate_limit`). */
	readonly droppedCount: () => number;
}

/** Maximum number of attempts to find a port that is free for both TCP and UDP. */
const freePortAttempts = 10;

/** Returns the DNS server. It answers names in the domain from `endpoints` and forwards others to the recursors. */
export function createDnsServer(deps: DnsServerDependencies): DnsServer {
	const stale = withStaleAnswers(deps.endpoints, {
		clock: deps.clock,
		staleIfErrorMs: () => deps.options().staleIfErrorMs,
	});
	const { respond, droppedCount } = createGuard(createResponder({ ...deps, endpoints: stale.endpoints }), deps);
	const listeners: Listener[] = [];
	let closing: Promise<void> | undefined;

	async function close(): Promise<void> {
		closing ??= Promise.all(listeners.map((listener) => listener.close())).then(() => undefined);
		await closing;
	}

	return {
		async start() {
			try {
				for (const address of deps.listen) listeners.push(await listen(address, respond, deps));
			} catch (error) {
				await close();
				throw error;
			}
			for (const { address } of listeners) deps.logger.info("listening", { address: formatAddress(address) });
		},
		close,
		lookUp: createReadableLookup(deps),
		staleCount: stale.count,
		droppedCount,
		get addresses() {
			return listeners.map(({ address }) => address);
		},
	};
}

interface Listener {
	readonly address: Address;
	close(): Promise<void>;
}

/**
 * Listens on the same port for TCP and UDP. For port 0, the system picks a free TCP port; if that port is already in
 * use for UDP, this tries again with a new one.
 */
async function listen(requested: Address, respond: ClientResponder, deps: DnsServerDependencies): Promise<Listener> {
	for (let attempt = 1; ; attempt++) {
		const tcp = createTcpService(respond, deps.clock, deps.queue);
		const udp = createUdpSocket(requested.host, respond, deps.admits);
		if (deps.admits !== undefined) admitClients(tcp.server, deps.admits);

		try {
			const port = await bindTcp(tcp, requested);
			await bindUdp(udp, { host: requested.host, port });

			const logSocketError = (error: Error) => deps.logger.warn("socket failed", { error: errorMessage(error) });
			tcp.server.on("error", logSocketError);
			udp.on("error", logSocketError);
			return { address: { host: requested.host, port }, close: () => closeBoth(tcp, udp) };
		} catch (error) {
			await closeBoth(tcp, udp);
			const canRetry = requested.port === 0 && errorCode(error) === "EADDRINUSE" && attempt < freePortAttempts;
			if (!canRetry) throw listenError(requested, error);
		}
	}
}

async function bindTcp({ server }: TcpService, { host, port }: Address): Promise<number> {
	server.listen({ host, port });
	await once(server, "listening");
	return (server.address() as AddressInfo).port;
}

async function bindUdp(socket: Socket, { host, port }: Address): Promise<void> {
	const listening = once(socket, "listening");
	socket.bind({ address: host, port, exclusive: true });
	await listening;
}

async function closeBoth(tcp: TcpService, udp: Socket): Promise<void> {
	tcp.closeConnections();
	await Promise.all([
		new Promise<void>((resolve) => {
			tcp.server.close(() => resolve());
		}),
		new Promise<void>((resolve) => {
			udp.close(resolve);
		}),
	]);
}

function listenError(requested: Address, error: unknown): DiscoError {
	const address = formatAddress(requested);
	const code = errorCode(error);

	if (code === "EADDRINUSE") {
		const advice = "stop it or choose another port (ports.dns, -dns-port)";
		return new DiscoError("ADDRESS_IN_USE", `DNS: ${address} is in use by another program; ${advice}`, {
			cause: error,
		});
	}

	if (code === "EADDRNOTAVAIL") {
		return new DiscoError(
			"ADDRESS_NOT_AVAILABLE",
			`DNS: ${address} is not an address of this machine; fix addresses.dns, client_addr or -client`,
			{ cause: error },
		);
	}

	const advice =
		code === "EACCES"
			? "; ports below 1024 require root or the cap_net_bind_service capability. Grant the capability, or choose another port (ports.dns, -dns-port)"
			: "";
	const message = `DNS: cannot listen on ${address}: ${errorMessage(error)}${advice}`;
	return new DiscoError("DNS_LISTEN_FAILED", message, { cause: error });
}

function formatAddress({ host, port }: Address): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
