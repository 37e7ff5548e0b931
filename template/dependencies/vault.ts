import { createHash } from "node:crypto";
import { assert } from "../../lib/errors.ts";
import {
	type CertificateFile,
	parseReadRequest,
	parseSecretPath,
	type SecretRequest,
	secretMembers,
} from "../../lib/secrets/request.ts";
import type { Dependency } from "./dependency.ts";
import type { DependencyKind } from "./kinds.ts";

type VaultKind = Extract<DependencyKind, `vault.${string}`>;

/** Returns a dependency on data in Vault. `secret` lists the members of the value that must never be shown. */
function vaultDependency(kind: VaultKind, request: SecretRequest, secret?: readonly string[]): Dependency {
	return {
		kind,
		id: request.id,
		vault: request,
		...(secret === undefined ? {} : { secret }),
		fetch: async () => assert(false, "secrets are tracked for the whole process, not fetched by a watch") as never,
	};
}

/** Reads a secret. If it is `optional`, a missing one has the value null. Error: `DEPENDENCY_FORMAT`. */
export function secretDependency(text: string, optional: boolean): Dependency {
	return vaultDependency(optional ? "vault.get" : "vault.read", parseReadRequest(text, optional), secretMembers);
}

/** Lists the names in a Vault directory. Error: `DEPENDENCY_FORMAT`. */
export function secretListDependency(text: string): Dependency {
	const path = parseSecretPath(text, "vault.list");
	return vaultDependency("vault.list", { id: `vault.list(${path})`, kind: "list", path });
}

/** Writes `NAME=VALUE` arguments to a path. Error: `DEPENDENCY_FORMAT`. */
export function secretWriteDependency(text: string, args: readonly string[]): Dependency {
	return vaultDependency(
		"vault.write",
		{ ...buildWriteRequest("vault.write", text, args), kind: "write" },
		secretMembers,
	);
}

/**
 * Issues a certificate, unless a fresh one is already stored in `file`, or in the destination of another template that
 * makes the same call. Error: `DEPENDENCY_FORMAT`.
 */
export function certificateDependency(text: string, args: readonly string[], file: CertificateFile): Dependency {
	const request = buildWriteRequest("vault.pki", text.split("?")[0] ?? "", args);
	return vaultDependency("vault.pki", { ...request, kind: "certificate", files: [file] }, ["Key"]);
}

function buildWriteRequest(
	kind: string,
	text: string,
	args: readonly string[],
): Pick<SecretRequest, "id" | "path" | "data"> {
	const path = parseSecretPath(text, kind);
	const pairs = args.flatMap((argument, position) => {
		if (argument === "") return [];
		const equals = argument.indexOf("=");
		// The message gives the argument's position (the path is argument 1) instead of its text, because the text may be a
		// password.
		if (equals < 0) throw new Error(`not k=v pair: argument ${position + 2} has no equals sign`);
		return [[argument.slice(0, equals).trim(), argument.slice(equals + 1).trim()] as const];
	});

	// Writes with different data need different IDs. The ID appears in logs, so it contains a hash instead of the data.
	const sorted = [...new Map(pairs)].sort(([a], [b]) => (a < b ? -1 : 1));
	const hash = createHash("sha256").update(JSON.stringify(sorted)).digest("hex").slice(0, 16);
	return { id: `${kind}(${path} -> ${hash})`, path, data: Object.fromEntries(sorted) };
}
