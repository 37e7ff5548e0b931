import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { clientTls } from "../../lib/tls/index.ts";
import { type AgentTls, connectOptions, type ProbePlan } from "./plan.ts";
import type { Target } from "./target.ts";

/**
 * Opens a TCP connection. If the check has `tls` set, also performs a TLS handshake that offers `protocols` (ALPN).
 * Rejects on a socket error or when `timeoutSignal` is aborted. The caller must destroy the socket.
 */
export function dial(
	plan: Pick<ProbePlan, "tls" | "timeoutMs">,
	{ host, port }: Target,
	timeoutSignal: AbortSignal,
	agentTls: AgentTls | undefined,
	protocols?: readonly string[],
): Promise<Socket> {
	const { tls } = plan;

	return new Promise((resolve, reject) => {
		const onClose = () => reject(new Error("the connection was closed"));
		const onConnect = () => resolve(socket.off("close", onClose));
		const socket: Socket =
			tls === undefined
				? connectTcp({ host, port, ...connectOptions(plan) }, onConnect)
				: connectTls(
						{
							host,
							port,
							...connectOptions(plan),
							...clientTls(agentTls),
							...(protocols === undefined ? {} : { ALPNProtocols: [...protocols] }),
							rejectUnauthorized: !tls.skipVerify,
							...(tls.serverName === "" ? {} : { servername: tls.serverName }),
						},
						onConnect,
					);

		// This listener stays for the life of the socket, because a late error without a listener would crash the process.
		socket.on("error", reject);
		socket.on("close", onClose);

		const abort = () => socket.destroy(new Error("aborted"));
		if (timeoutSignal.aborted) abort();
		else timeoutSignal.addEventListener("abort", abort, { once: true });
	});
}
