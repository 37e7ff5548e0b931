import { createTimeoutSignal } from "../../lib/async/timeout-signal.ts";
import { dial } from "./dial.ts";
import { formatDialError } from "./go-errors.ts";
import { type TlsProbe, timeoutMsDefault } from "./plan.ts";
import { describeInvalidTarget, splitHostPort } from "./target.ts";

/** Reports passing if a connection can be opened. With `tls`, the handshake must succeed, too. */
export const tcpCheck: TlsProbe = async (plan, signal, agentTls) => {
	const target = plan.target ?? "";
	const address = splitHostPort(target);
	if (address === undefined) return { status: "critical", output: describeInvalidTarget("tcp", target) };

	const { signal: timeoutSignal, end } = createTimeoutSignal(signal, plan.timeoutMs || timeoutMsDefault);
	try {
		const socket = await dial(plan, address, timeoutSignal, agentTls);
		socket.destroy();
		const kind = plan.tls === undefined ? "TCP" : "TCP+TLS";
		return { status: "passing", output: `${kind} connect ${target}: Success` };
	} catch (error) {
		const output = timeoutSignal.aborted ? `dial tcp ${target}: i/o timeout` : formatDialError("tcp", target, error);
		return { status: "critical", output };
	} finally {
		end();
	}
};
