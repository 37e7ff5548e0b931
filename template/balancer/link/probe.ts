import { Agent, get } from "node:https";
import { errorCode } from "../../../lib/errors.ts";
import type { LinkIdentity } from "./identity.ts";
import type { Peer } from "./peers.ts";

/**
 * `silent`: no packet comes back. `closed`: nothing is listening. `refused`: something responds, but not as a peer
 * would.
 */
export type LinkFailure = "silent" | "closed" | "refused";

/** With one probe per second, these two attempts detect a lost machine within five seconds. */
const timeoutsMs = [1_500, 2_000];
/** The probe reconnects regularly, because a newly enabled firewall still lets existing connections through. */
const probesPerConnection = 10;

/** Tests the mTLS link to one peer by connecting the way HAProxy would. */
export class LinkProbe {
	readonly #peer: Peer;
	readonly #agent: Agent;
	#count = 0;
	#isClosed = false;

	constructor({ certificate: cert, privateKey: key }: LinkIdentity, peer: Peer) {
		this.#peer = peer;
		this.#agent = new Agent({ keepAlive: true, cert, key, ca: peer.certificate, servername: `ping.${peer.name}` });
	}

	/** Returns undefined if the link works. */
	async check(): Promise<LinkFailure | undefined> {
		let failure: LinkFailure | undefined;
		for (const timeoutMs of timeoutsMs) {
			failure = await this.#ping(timeoutMs);
			if (failure === undefined || this.#isClosed) break;
		}
		return failure;
	}

	#ping(timeoutMs: number): Promise<LinkFailure | undefined> {
		const { address: host, port } = this.#peer;
		const headers = ++this.#count % probesPerConnection === 0 ? { connection: "close" } : {};
		return new Promise((resolve) => {
			get({ host, port, headers, agent: this.#agent, signal: AbortSignal.timeout(timeoutMs) }, (response) =>
				resolve(response.resume().statusCode === 204 ? undefined : "refused"),
			).on("error", (error) => resolve(classifyError(errorCode(error) ?? "")));
		});
	}

	close(): void {
		this.#isClosed = true;
		this.#agent.destroy();
	}
}

function classifyError(code: string): LinkFailure {
	if (code === "ECONNREFUSED") return "closed";
	return /^(?:ABORT_ERR|ETIMEDOUT|E\w+UNREACH|EPERM|EACCES)$/.test(code) ? "silent" : "refused";
}
