import type { Identity } from "./identity.ts";
import type { Admission } from "./messages.ts";
import type { NewAgent } from "./new-agent.ts";

/** Builds an agent's identity from its own ID and key, and from the servers' response to its join request. */
export function joinedIdentity(node: string, { nodeId, privateKey }: NewAgent, admission: Admission): Identity {
	const { tokens, authorityKey, kind, ...rest } = admission;
	return {
		format: 1,
		kind: kind === "server" ? kind : "client",
		node,
		nodeId,
		...rest,
		privateKey: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
		tokens: tokens ?? { agent: "", dns: "" },
		...(authorityKey === undefined ? {} : { authorityKey }),
	};
}
