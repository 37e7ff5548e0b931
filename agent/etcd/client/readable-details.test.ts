import { expect, test } from "vitest";
import { readableDetails } from "./readable-details.ts";

const unconnected = (error: string) => `No connection established. Last error: ${error}. Resolution note: `;

// These messages come from grpc-js 1.14 on Node 20.
test.each([
	[unconnected("Error: connect ECONNREFUSED 127.0.0.1:1"), "connect ECONNREFUSED 127.0.0.1:1"],
	[
		unconnected("Failed to connect (2026-12-24T13:32:04.066Z)"),
		"the connection was closed; if etcd uses TLS, set the engine_tls option",
	],
	[
		unconnected("Error: Client network socket disconnected before secure TLS connection was established"),
		"the connection was closed during the TLS handshake; if etcd does not use TLS, remove the engine_tls option",
	],
	[
		unconnected(
			"808C:error:0A000412:SSL routines:ssl3_read_bytes:sslv3 alert bad certificate:../deps/rec_layer_s3.c:1601:SSL alert number 42\n (2026-12-24T13:32:04.758Z)",
		),
		"etcd requires a client certificate that it trusts",
	],
	[
		unconnected("80:error:0A00010B:SSL routines:ssl3_get_record:wrong version number:../deps/x.c:1:\n"),
		"wrong version number",
	],
	[
		unconnected(
			"Error [ERR_TLS_CERT_ALTNAME_INVALID]: Hostname/IP does not match certificate's altnames: Host: other. is not cert's CN: etcd",
		),
		"Hostname/IP does not match certificate's altnames: Host: other. is not cert's CN: etcd",
	],
	["Deadline exceeded after 1.007s,Waiting for LB pick", "the request timed out"],
	["Name resolution failed for target dns:nowhere.invalid:1", "the name cannot be resolved"],
	["etcdserver: user name is empty", "etcd requires a login"],
	["etcdserver: permission denied", "etcdserver: permission denied"],
])("%s", (details, cause) => {
	expect(readableDetails(details)).toBe(cause);
});
