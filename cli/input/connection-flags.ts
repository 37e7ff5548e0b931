import type { FlagSpecs } from "../../lib/options/flags.ts";

/** Options of every command that talks to an agent. The help lists them below the command's own options. */
export const clientFlags = {
	"http-addr": { kind: "string", usage: "Address of the agent (default: 127.0.0.1:8500)", placeholder: "address" },
	token: { kind: "string", usage: "ACL token", placeholder: "token" },
	"token-file": { kind: "string", usage: "File that contains the ACL token", placeholder: "path" },
	"ca-file": { kind: "string", usage: "CA certificates to trust", placeholder: "path" },
	"ca-path": { kind: "string", usage: "Directory of CA certificates to trust", placeholder: "path" },
	"client-cert": { kind: "string", usage: "Client certificate", placeholder: "path" },
	"client-key": { kind: "string", usage: "Client key", placeholder: "path" },
	"tls-server-name": { kind: "string", usage: "Name that the agent's certificate must contain", placeholder: "name" },
	namespace: { kind: "string", usage: "Accepted for compatibility", hidden: true },
	partition: { kind: "string", usage: "Accepted for compatibility", hidden: true },
} as const satisfies FlagSpecs;
