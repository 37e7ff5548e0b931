/** Short explanations for common error messages from grpc-js and OpenSSL. */
const causes: readonly (readonly [pattern: RegExp, cause: string])[] = [
	[/^Failed to connect/, "the connection was closed; if etcd uses TLS, set the engine_tls option"],
	[
		/disconnected before secure TLS connection/,
		"the connection was closed during the TLS handshake; if etcd does not use TLS, remove the engine_tls option",
	],
	[/alert (bad certificate|certificate required)/, "etcd requires a client certificate that it trusts"],
	[/user name is empty/, "etcd requires a login"],
	[/^Deadline exceeded/, "the request timed out"],
	[/^Name resolution failed/, "the name cannot be resolved"],
];

/** Extracts the cause from a grpc-js error message, which also contains timestamps, notes and line breaks. */
export function readableDetails(details: string): string {
	// After a failed connection, the message reads "... Last error: CAUSE (TIMESTAMP). Resolution note: ...".
	const [, lastError = details] = /Last error: (.*?)( \([\dTZ:.-]+\))?\. Resolution note:/s.exec(details) ?? [];
	const text = lastError.replace(/^Error( \[\w+\])?: /, "");

	const explanation = causes.find(([pattern]) => pattern.test(text))?.[1];
	if (explanation !== undefined) return explanation;

	// OpenSSL's messages have the form "...:SSL routines:FUNCTION:REASON:...". Keep only the reason.
	const [, reason] = /:SSL routines:[^:]*:([^:]+)/.exec(text) ?? [];
	return (reason ?? text).replace(/\s+/g, " ").trim();
}
