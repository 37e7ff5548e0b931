import type { ClientHttp2Session } from "node:http2";
import type { Socket } from "node:net";
import { createTimeoutSignal } from "../../lib/async/timeout-signal.ts";
import { errorMessage } from "../../lib/errors.ts";
import { hideAddressSecrets } from "../../lib/net/url-secrets.ts";
import { dial } from "./dial.ts";
import { formatDialError } from "./go-errors.ts";
import { type Outcome, type TlsProbe, timeoutMsDefault } from "./plan.ts";
import { describeInvalidTarget, splitHostPort } from "./target.ts";

/** Reports passing if an HTTP/2 connection can be opened and the server replies to a ping. */
export const h2pingCheck: TlsProbe = async (plan, signal, agentTls) => {
	const target = plan.target ?? "";
	const address = splitHostPort(target);
	if (address === undefined) {
		return critical(`Failed to dial to ${hideAddressSecrets(target)}: ${describeInvalidTarget("tcp", target)}`);
	}

	const timeoutMs = plan.timeoutMs || timeoutMsDefault;
	const { signal: timeoutSignal, end } = createTimeoutSignal(signal, timeoutMs);
	let socket: Socket | undefined;
	try {
		socket = await dial(plan, address, timeoutSignal, agentTls, ["h2"]);
	} catch (error) {
		end();
		return critical(
			`Failed to dial to ${target}: ${timeoutSignal.aborted ? "i/o timeout" : formatDialError("tcp", target, error)}`,
		);
	}

	try {
		await ping(socket, timeoutSignal);
		return { status: "passing", output: "HTTP2 ping was successful" };
	} catch (error) {
		return critical(`HTTP2 ping failed: ${timeoutSignal.aborted ? "context deadline exceeded" : errorMessage(error)}`);
	} finally {
		end();
		socket.destroy();
	}
};

async function ping(socket: Socket, timeoutSignal: AbortSignal): Promise<void> {
	const { connect } = await import("node:http2");
	let session: ClientHttp2Session | undefined;

	try {
		await new Promise<void>((resolve, reject) => {
			const stop = () => reject(new Error("aborted"));
			if (timeoutSignal.aborted) stop();
			timeoutSignal.addEventListener("abort", stop, { once: true });

			session = connect("http://localhost", { createConnection: () => socket });
			session.on("error", reject);
			session.on("close", () => reject(new Error("unexpected EOF")));

			// Wait for the server's settings, because they are the first proof that it speaks HTTP/2.
			session.once("remoteSettings", () => {
				try {
					session?.ping((error) => {
						if (error === null) resolve();
						else reject(error);
					});
				} catch (error) {
					// The session was closed in the meantime.
					reject(error);
				}
			});
		});
	} finally {
		session?.destroy();
	}
}

function critical(output: string): Outcome {
	return { status: "critical", output };
}
