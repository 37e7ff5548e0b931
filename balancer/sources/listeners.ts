import { execFile } from "node:child_process";
import { hostPort } from "../../lib/net/ip-address.ts";
import { listeningFailure } from "../../lib/node/listening-failure.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import type { RoutesConfig } from "../settings/index.ts";

/** Selects the balancer's ports: those for HTTP and HTTPS, those for TCP routes, or both. */
export type PortKind = "web" | "tcp" | "all";

/**
 * Returns a problem if another program is using one of the balancer's ports. Other reasons why a port cannot be opened
 * are ignored here, because HAProxy or nginx reports them.
 */
export async function findPortConflict(
	config: RoutesConfig,
	kind: PortKind,
	isOwn = (_port: number) => false,
): Promise<ToolProblem | undefined> {
	const { bind, httpPort, httpsPort, tcpPorts, namesOnly, http3 } = config;
	const tcpListeners = (namesOnly ? [httpPort] : [httpPort, httpsPort, ...tcpPorts]).map((port) => ({
		port,
		isUdp: false,
	}));
	const udpListeners = http3 ? [{ port: httpsPort, isUdp: true }] : [];

	for (const { port, isUdp } of [...tcpListeners, ...udpListeners]) {
		const isWeb = port === httpPort || port === httpsPort;
		if (kind === (isWeb ? "tcp" : "web") || (!isUdp && isOwn(port))) continue;

		const variables = isWeb ? "DISCO_HTTP_PORT and DISCO_HTTPS_PORT" : "DISCO_TCP_PORTS";
		for (const host of bind) {
			if ((await listeningFailure(host, port, isUdp)) !== "EADDRINUSE") continue;
			return {
				Code: "port-in-use",
				Text: `${isUdp ? "UDP " : ""}port ${port} is in use by another program (${hostPort(host, port)}), so no route is served`,
				Advice: `find that program with "ss -l${isUdp ? "u" : "t"}np sport = :${port}" and stop it; the balancer then starts automatically. To keep that program, move the balancer with ${variables}`,
			};
		}
	}
	return undefined;
}

/**
 * Returns a problem if HTTP/3 is enabled, but HAProxy does not report QUIC support. The template then leaves HTTP/3
 * out.
 */
export async function quicProblem({ http3, program }: RoutesConfig): Promise<ToolProblem | undefined> {
	if (!http3) return undefined;
	const options = { env: { PATH: process.env["PATH"] }, timeout: 30_000 };

	const error = await new Promise((resolve) => execFile(program, ["-cc", "feature(QUIC)"], options, resolve));
	if (error === null) return undefined;
	return {
		Code: "http3-unavailable",
		Text: `HTTP/3 is not served, because ${program} does not support QUIC`,
		Advice: 'use an HAProxy whose "haproxy -vv" shows +QUIC, as in disco-edge, or remove -http3 (DISCO_HTTP3)',
	};
}
