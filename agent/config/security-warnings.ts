import type { RuntimeConfig } from "./runtime-config.ts";

/**
 * Returns a warning for each security feature that the user apparently meant to enable, but that does not work because
 * another setting is missing.
 */
export function securityWarnings({
	acl,
	autoEncrypt,
	https,
	identity,
	server,
	tls,
}: Pick<RuntimeConfig, "acl" | "autoEncrypt" | "https" | "identity" | "server" | "tls">): readonly string[] {
	const warnings: string[] = [];

	if (!acl.enabled && acl.defaultPolicy === "deny")
		warnings.push(
			'acl.default_policy: "deny" has no effect, so this agent allows every request; set acl.enabled = true',
		);

	// An identity without a stage belongs to a cluster that was secure from the start.
	const isSecureFromStart = identity !== undefined && identity.stage === undefined;
	if (isSecureFromStart && server && !tls.internalRpc.verifyIncoming)
		warnings.push(
			"tls.internal_rpc: these settings replace the cluster's TLS settings, so the server port accepts unauthenticated connections; set verify_incoming = true, or move your settings to tls.https",
		);

	const hasNoCertificate = tls.https.certFile === "" && tls.https.texts === undefined && autoEncrypt === undefined;
	if (https.port >= 0 && hasNoCertificate)
		warnings.push(
			"ports.https: every HTTPS connection fails, because the agent has no certificate; set cert_file and key_file in tls.https",
		);

	return warnings;
}
