import { dockerCheck } from "./docker-check.ts";
import { grpcCheck } from "./grpc-check.ts";
import { h2pingCheck } from "./h2ping-check.ts";
import { compatHttpCheck, httpCheck } from "./http-check.ts";
import { osServiceCheck } from "./os-service-check.ts";
import type { AgentTls, Probe, TlsProbe } from "./plan.ts";
import { scriptCheck } from "./script-check.ts";
import { tcpCheck } from "./tcp-check.ts";
import { udpCheck } from "./udp-check.ts";

/** The kinds of checks that the agent probes itself. To add a kind, write its probe in a new file and list it here. */
export const probes: Readonly<Record<string, Probe>> = {
	http: httpCheck,
	tcp: tcpCheck,
	udp: udpCheck,
	script: scriptCheck,
	docker: dockerCheck,
	grpc: grpcCheck,
	h2ping: h2pingCheck,
	os_service: osServiceCheck,
};

/** The probes for `-compat`. */
export const compatProbes: typeof probes = { ...probes, http: compatHttpCheck };

/**
 * Returns `probes` with the agent's own certificate and CA added to the kinds that use TLS
 * (`enable_agent_tls_for_checks`). Calls `getTls` on every attempt, because the files may change.
 */
export function probesWithAgentTls(getTls: () => AgentTls, compat = false): Readonly<Record<string, Probe>> {
	const withAgentTls =
		(probe: TlsProbe): Probe =>
		(plan, signal) => {
			const { ca, cert, key } = getTls();
			return probe(plan, signal, {
				...(ca === undefined ? {} : { ca }),
				...(cert === undefined ? {} : { cert }),
				...(key === undefined ? {} : { key }),
			});
		};

	return {
		...probes,
		http: withAgentTls(compat ? compatHttpCheck : httpCheck),
		tcp: withAgentTls(tcpCheck),
		grpc: withAgentTls(grpcCheck),
		h2ping: withAgentTls(h2pingCheck),
	};
}
