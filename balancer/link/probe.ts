import { Agent, get } from "node:https";
import { errorCode } from "../../lib/errors.ts";
import type { LinkIdentity } from "./identity.ts";
import type { Peer } from "./peers.ts";

/**
 * Why a probe has failed.
 *
 * - `silent`: no packet comes back.
 * - `closed`: nothing is listening on the port.
 * - `rejected`: something responds, but the TLS handshake fails or the response is not the expected 204.
 */
export type LinkFailure = "silent" | "closed" | "rejected";

/**
 * The timeouts of a probe's two attempts. With one probe per second, they detect a lost machine within five seconds.
 */
const timeoutsMs = [1_500, 2_000];
/**
 * The probe reconnects after this many pings. A newly enabled firewall still lets existing connections through, so only
 * a new connection would reveal it.
 */
const probesPerConnection = 10;
/** A peer that is busy for this many checks in a row, which take about 20 seconds, counts as silent. */
const busyChecksMax = 5;

/** Tests the mTLS link to the balancer on one other machine (the peer), by connecting the way HAProxy would. */
export class LinkProbe {
	readonly #peer: Peer;
	readonly #agent: Agent;
	#pingCount = 0;
	#busyChecks = 0;
	#isClosed = false;

	constructor({ certificate: cert, privateKey: key }: LinkIdentity, peer: Peer) {
		this.#peer = peer;
		this.#agent = new Agent({ keepAlive: true, cert, key, ca: peer.certificate, servername: `ping.${peer.name}` });
	}

	/**
	 * Returns undefined if the link works. Returns `busy` if the peer accepts a connection, but is too slow to respond.
	 * Its machine is then alive, and giving it up would fail the requests of all its sites.
	 */
	async check(): Promise<LinkFailure | "busy" | undefined> {
		let failure: LinkFailure | "busy" | undefined;
		for (const timeoutMs of timeoutsMs) {
			failure = await this.#ping(timeoutMs);
			if (failure === undefined || this.#isClosed) break;
		}

		this.#busyChecks = failure === "busy" ? this.#busyChecks + 1 : 0;
		return this.#busyChecks > busyChecksMax ? "silent" : failure;
	}

	#ping(timeoutMs: number): Promise<LinkFailure | "busy" | undefined> {
		const { address: host, port } = this.#peer;
		const shouldReconnect = ++this.#pingCount % probesPerConnection === 0;
		const headers = shouldReconnect ? { connection: "close" } : {};

		return new Promise((resolve) => {
			const options = { host, port, headers, agent: this.#agent, signal: AbortSignal.timeout(timeoutMs) };
			const request = get(options, (response) =>
				resolve(response.resume().statusCode === 204 ? undefined : "rejected"),
			);

			let hasConnected = false;
			request.on("socket", (socket) => {
				if (socket.connecting)
					socket.once("connect", () => {
						hasConnected = true;
					});
			});
			request.on("error", (error) => {
				const failure = classifyError(errorCode(error) ?? "");
				resolve(failure === "silent" && hasConnected ? "busy" : failure);
			});
		});
	}

	close(): void {
		this.#isClosed = true;
		this.#agent.destroy();
	}
}

function classifyError(code: string): LinkFailure {
	if (code === "ECONNREFUSED") return "closed";
	return /^(?:ABORT_ERR|ETIMEDOUT|E\w+UNREACH|EPERM|EACCES)$/.test(code) ? "silent" : "rejected";
}
