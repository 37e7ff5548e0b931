import { createLimit } from "../../lib/async/timeout-signal.ts";
import { dial } from "./dial.ts";
import { dialText } from "./go-errors.ts";
import { type TlsProbe, timeoutMsDefault } from "./plan.ts";
import { splitHostPort, targetText } from "./target.ts";

/** Reports passing if a connection can be opened. With `tls`, the handshake must succeed, too. */
export const tcpCheck: TlsProbe = async (plan, signal, own) => {
	const target = plan.target ?? "";
	const address = splitHostPort(target);
	if (address === undefined) return { status: "critical", output: targetText("tcp", target) };

	const { signal: limit, end } = createLimit(signal, plan.timeoutMs || timeoutMsDefault);
	try {
		const socket = await dial(plan, address, limit, own);
		socket.destroy();
		const kind = plan.tls === undefined ? "TCP" : "TCP+TLS";
		return { status: "passing", output: `${kind} connect ${target}: Success` };
	} catch (error) {
		const output = limit.aborted ? `dial tcp ${target}: i/o timeout` : dialText("tcp", target, error);
		return { status: "critical", output };
	} finally {
		end();
	}
};
