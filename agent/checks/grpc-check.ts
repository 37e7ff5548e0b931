import type { ServiceError } from "@grpc/grpc-js";
import { errorMessage } from "../../lib/errors.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { clientTls } from "../../lib/tls/index.ts";
import { formatDialError } from "./go-errors.ts";
import { type AgentTls, type Outcome, type ProbePlan, type TlsProbe, timeoutMsDefault } from "./plan.ts";
import { describeInvalidTarget, splitHostPort, type Target } from "./target.ts";

/** Names of `grpc.health.v1.HealthCheckResponse.ServingStatus`, by number. */
const servingStatuses = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"] as const;

/**
 * Calls the health service of the gRPC health checking protocol. `host:port/service` checks one service, and
 * `host:port` checks the whole server. SERVING is passing; everything else is critical.
 */
export const grpcCheck: TlsProbe = async (plan, signal, agentTls) => {
	const target = plan.target ?? "";
	const slash = target.indexOf("/");
	const server = slash < 0 ? target : target.slice(0, slash);
	const service = slash < 0 ? "" : target.slice(slash + 1);

	const address = splitHostPort(server);
	if (address === undefined) {
		return critical(
			`rpc error: code = Unavailable desc = ${formatTransportError(describeInvalidTarget("tcp", server))}`,
		);
	}

	try {
		const status = await fetchServingStatus(plan, { address, service }, signal, agentTls);
		if (status === "SERVING") return { status: "passing", output: `gRPC check ${target}: success` };
		return critical(`gRPC ${target} serving status: ${status}`);
	} catch (error) {
		return critical(await formatGrpcError(server, error));
	}
};

/** Loads the gRPC library on first use, because it is large and most agents have no gRPC checks. */
async function loadGrpc() {
	return (await import("@grpc/grpc-js")).default;
}

async function fetchServingStatus(
	plan: ProbePlan,
	{ address, service }: { readonly address: Target; readonly service: string },
	signal: AbortSignal,
	agentTls: AgentTls | undefined,
): Promise<string> {
	const { Client, credentials } = await loadGrpc();
	const { tls } = plan;
	const { host, port } = address;

	const client = new Client(
		hostPort(host, port),
		tls === undefined
			? credentials.createInsecure()
			: credentials.createFromSecureContext(clientTls(agentTls).secureContext, {
					rejectUnauthorized: !tls.skipVerify,
				}),
		{
			// A probe has to prove that a new, direct connection can be made, so it uses no shared connection, no proxy and
			// no retries.
			"grpc.use_local_subchannel_pool": 1,
			"grpc.enable_http_proxy": 0,
			"grpc.enable_retries": 0,
			"grpc.service_config_disable_resolution": 1,
			...(tls === undefined || tls.serverName === ""
				? {}
				: { "grpc.ssl_target_name_override": tls.serverName, "grpc.default_authority": tls.serverName }),
		},
	);

	try {
		return await new Promise<string>((resolve, reject) => {
			const call = client.makeUnaryRequest(
				"/grpc.health.v1.Health/Check",
				(name: string) => encodeRequest(name),
				decodeResponse,
				service,
				{ deadline: Date.now() + (plan.timeoutMs || timeoutMsDefault) },
				(error, response) => {
					signal.removeEventListener("abort", abort);
					if (error !== null) reject(error);
					else resolve(response ?? "UNKNOWN");
				},
			);

			const abort = () => call.cancel();
			signal.addEventListener("abort", abort, { once: true });
		});
	} finally {
		client.close();
	}
}

/** Encodes `HealthCheckRequest { string service = 1; }`. */
function encodeRequest(service: string): Buffer {
	const name = Buffer.from(service);
	if (name.length === 0) return Buffer.alloc(0);

	// Protobuf encodes the length as a varint: 7 bits per byte, with the high bit set if more bytes follow.
	const length: number[] = [];
	for (let rest = name.length; ; rest >>>= 7) {
		length.push(rest > 127 ? (rest & 127) | 128 : rest);
		if (rest <= 127) break;
	}

	// 0x0a is the tag of field 1 with a length-delimited value.
	return Buffer.concat([Buffer.from([0x0a, ...length]), name]);
}

/** Decodes `HealthCheckResponse { ServingStatus status = 1; }`. A missing field means 0. */
function decodeResponse(bytes: Buffer): string {
	// 0x08 is the tag of field 1 with a varint value.
	const number = bytes[0] === 0x08 ? (bytes[1] ?? 0) : 0;
	return servingStatuses[number] ?? String(number);
}

/** Formats an error like Go's gRPC library: `rpc error: code = NotFound desc = unknown service`. */
async function formatGrpcError(server: string, error: unknown): Promise<string> {
	const { status } = await loadGrpc();
	const { code, details } = error as Partial<ServiceError>;
	if (code === undefined) return errorMessage(error);

	// Convert the name of the code to Go's spelling: `NOT_FOUND` becomes `NotFound`.
	const name = (status[code] ?? String(code))
		.toLowerCase()
		.replaceAll(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
	const reason =
		name === "DeadlineExceeded" ? "context deadline exceeded" : extractConnectionError(server, details ?? "");
	return `rpc error: code = ${name} desc = ${reason}`;
}

/**
 * Extracts the underlying connection error from a grpc-js message. The full message includes a timestamp, which would
 * change the check's output on every probe.
 */
function extractConnectionError(server: string, details: string): string {
	const lastError =
		/^No connection established\. Last error: (?:Error: )?(.*?)(?: \(\d{4}-[^)]*\))?\.? Resolution note: /s.exec(
			details,
		)?.[1];
	if (lastError === undefined) return details;

	const systemCode = /connect (E[A-Z]+) /.exec(lastError)?.[1];
	if (systemCode !== undefined)
		return formatTransportError(
			formatDialError("tcp", server, Object.assign(new Error(lastError), { code: systemCode })),
		);

	if (!lastError.includes("SSL")) return lastError.trim();
	const reason = formatDialError("tcp", server, new Error(lastError.trim()));
	return `connection error: desc = ${JSON.stringify(`transport: authentication handshake failed: ${reason}`)}`;
}

function formatTransportError(reason: string): string {
	return `connection error: desc = ${JSON.stringify(`transport: Error while dialing ${reason}`)}`;
}

function critical(output: string): Outcome {
	return { status: "critical", output };
}
