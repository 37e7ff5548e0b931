import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import grpc from "@grpc/grpc-js";
import type { Method } from "./messages.ts";
import type { Endpoint, TlsFiles } from "./options.ts";

const { credentials, Metadata } = grpc;

/** Maximum size of a reply. The log is read up to 8 batches at a time, and each can be 1 MiB. */
const replyBytesMax = 16 * 1024 * 1024;

export function endpointName({ host, port }: Endpoint): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Returns the server name to send in the TLS handshake (SNI). It must not be an IP address (RFC 6066, section 3), so a
 * placeholder is sent for endpoints that have no host name.
 */
function sniName({ host }: Endpoint, { serverName }: TlsFiles): string {
	return serverName ?? (isIP(host) === 0 ? host : "etcd");
}

function createCredentials(endpoint: Endpoint, tls: TlsFiles | undefined): grpc.ChannelCredentials {
	if (tls === undefined) return credentials.createInsecure();

	const [ca = null, key = null, cert = null] = [tls.ca, tls.key, tls.cert].map((pem) =>
		pem === undefined ? undefined : Buffer.from(pem),
	);
	return credentials.createSsl(ca, key, cert, {
		// Verify the certificate against the configured name or the endpoint's host, never against the SNI placeholder.
		checkServerIdentity: (_, certificate) => checkServerIdentity(tls.serverName ?? endpoint.host, certificate),
	});
}

/** A stream to etcd. */
interface Stream<Request> {
	write(request: Request): void;
	/** Signals that no more requests will follow. etcd then ends the stream normally. */
	end(): void;
	cancel(): void;
}

/** The connection to one member of etcd. */
export class Channel {
	readonly name: string;
	readonly #client: grpc.Client;

	constructor(endpoint: Endpoint, tls: TlsFiles | undefined) {
		this.name = endpointName(endpoint);
		this.#client = new grpc.Client(this.name, createCredentials(endpoint, tls), {
			"grpc.max_receive_message_length": replyBytesMax,
			"grpc.enable_channelz": 0,
			"grpc.enable_http_proxy": 0,
			"grpc.enable_retries": 0,
			"grpc.service_config_disable_resolution": 1,
			"grpc.use_local_subchannel_pool": 1,
			...(tls === undefined ? {} : { "grpc.ssl_target_name_override": sniName(endpoint, tls) }),
		});
	}

	/** Makes a unary call. Fails with a grpc-js `ServiceError`. */
	call<Request, Response>(
		{ path, encode, decode }: Method<Request, Response>,
		request: Request,
		{ deadlineMs, token }: { readonly deadlineMs: number; readonly token: string },
	): Promise<Response> {
		return new Promise((resolve, reject) => {
			this.#client.makeUnaryRequest(
				path,
				encode,
				decode,
				request,
				createMetadata(token),
				{ deadline: deadlineMs },
				(error, reply) => {
					if (error === null && reply !== undefined) resolve(reply);
					else reject(error ?? new Error("etcd sent an empty reply"));
				},
			);
		});
	}

	/** Opens a stream. `ended` is called once, unless the stream is cancelled first. */
	stream<Request, Response>(
		{ path, encode, decode }: Method<Request, Response>,
		{ deadlineMs, token }: { readonly deadlineMs?: number; readonly token: string },
		observer: { readonly received: (response: Response) => void; readonly ended: (error: Error) => void },
	): Stream<Request> {
		const options = deadlineMs === undefined ? {} : { deadline: deadlineMs };
		const stream = this.#client.makeBidiStreamRequest(path, encode, decode, createMetadata(token), options);

		let isOpen = true;
		const end = (error: Error) => {
			if (!isOpen) return;
			isOpen = false;
			observer.ended(error);
		};

		stream.on("data", (response: Response) => {
			if (isOpen) observer.received(response);
		});
		stream.on("error", end);
		stream.on("end", () => end(new Error("etcd closed the stream")));

		return {
			write: (request) => void stream.write(request),
			end: () => void stream.end(),
			cancel: () => {
				isOpen = false;
				stream.cancel();
			},
		};
	}

	close(): void {
		this.#client.close();
	}
}

function createMetadata(token: string): grpc.Metadata {
	const metadata = new Metadata();
	if (token !== "") metadata.set("token", token);
	return metadata;
}
