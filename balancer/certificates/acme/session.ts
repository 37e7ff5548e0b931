import { createPrivateKey, type KeyObject, sign } from "node:crypto";
import type { Clock } from "../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import { type ExchangeResponse, exchange, parseRetryAfter } from "../../../lib/fetch/exchange.ts";
import { asObject, asString, type JsonObject, parseObject } from "../../../lib/json/json-object.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { readCertificatesInFile } from "../../../lib/tls/pem.ts";
import { dayMs } from "../order-limits.ts";
import { accountBinding } from "./account-binding.ts";
import { publicJwk } from "./account-key.ts";
import { AcmeError } from "./ca.ts";

export interface SessionOptions {
	/** The URL of the CA's ACME directory. */
	readonly directory: string;
	readonly email: string;
	readonly caFile: string | undefined;
	readonly privateKey: string;
	/** Keys that the account had before a rotation, and that the CA must no longer accept. */
	readonly retiredKeys?: readonly string[];
	/** The environment variables, which may configure a proxy and an external account binding. */
	readonly variables: Readonly<Record<string, string | undefined>>;
	readonly clock: Clock;
	readonly log: Logger;
	readonly signal: AbortSignal;
}

export interface AcmeReply extends ExchangeResponse {
	readonly json: JsonObject;
	readonly retryAtMs: number | undefined;
}

const timeoutMs = 30_000;
const bytesMax = 256 * 1024;
const nonceAttemptsMax = 10;
const noncesMax = 8;
/**
 * The longest `Retry-After` that is obeyed. Let's Encrypt's longest rate limit lasts a week, so a longer value is a
 * mistake, and must not stop renewals permanently.
 */
const retryAfterMsMax = 7 * dayMs;
/** The ACME problem types that concern the account, and therefore all hosts. */
const accountProblems: ReadonlySet<string | undefined> = new Set([
	"accountDoesNotExist",
	"badNonce",
	"userActionRequired",
]);
/**
 * The problem types with which a CA rejects the email address. Older versions of Let's Encrypt's server use
 * `invalidEmail`.
 */
const contactProblems: ReadonlySet<string | undefined> = new Set([
	"invalidContact",
	"unsupportedContact",
	"invalidEmail",
]);

/** Sends signed requests to an ACME CA on behalf of one account, which it registers on first use. */
export class AcmeSession {
	readonly #options: SessionOptions;
	readonly #key: KeyObject;
	readonly #nonces: string[] = [];
	#directory: Promise<JsonObject> | undefined;
	/** The account's URL, which signed requests carry as their key ID (`kid`). */
	#accountUrl: Promise<string> | undefined;

	constructor(options: SessionOptions) {
		this.#options = options;
		this.#key = createPrivateKey(options.privateKey);
	}

	/** Returns the URL of a resource in the ACME directory, or undefined if the CA does not offer it. */
	async resource(name: string): Promise<string | undefined> {
		return asString((await this.#readDirectory())[name]);
	}

	/** Returns the CA's metadata from the ACME directory. */
	async meta(): Promise<JsonObject> {
		return asObject((await this.#readDirectory())["meta"]);
	}

	#readDirectory(): Promise<JsonObject> {
		this.#directory ??= this.#forAllHosts(async () => {
			const { json } = await this.get(this.#options.directory);
			if (asString(json["newOrder"]) === undefined)
				throw new Error("-acme-directory is not the URL of an ACME directory");
			return json;
		});
		return this.#directory;
	}

	async get(url: string): Promise<AcmeReply> {
		return this.#requireSuccess(await this.#send("GET", url));
	}

	/** Sends a signed request. Without a payload, it just reads the resource (POST-as-GET). */
	async post(url: unknown, payload?: object): Promise<AcmeReply> {
		this.#accountUrl ??= this.#forAllHosts(() => this.#register());
		return this.#sendSigned(url, { kid: await this.#accountUrl }, payload);
	}

	/** Creates the account, or looks it up if the CA already knows the key. Returns the account's URL. */
	async #register(): Promise<string> {
		const { email, variables, log } = this.#options;
		const url = await this.resource("newAccount");
		for (const retired of this.#options.retiredKeys ?? []) await this.#retireKey(createPrivateKey(retired));

		const jwk = publicJwk(this.#key);
		const externalAccountBinding = accountBinding(variables, url, jwk);
		const send = (fields: object) =>
			this.#sendSigned(url, { jwk }, { termsOfServiceAgreed: true, externalAccountBinding, ...fields });

		const { headers } = await send({ contact: [`mailto:${email}`] }).catch((error: unknown) => {
			if (error instanceof AcmeError && error.type === "externalAccountRequired")
				throw new Error(`${error.message}; set DISCO_ACME_EAB_KID and DISCO_ACME_EAB_HMAC`);
			if (!(error instanceof AcmeError && contactProblems.has(error.type))) throw error;
			log.warn(`registering without a contact, because ${error.message}; set -acme-email to your own email address`);
			return send({});
		});

		if (headers.location === undefined) throw new Error("the CA's response has no URL for the account");
		return headers.location;
	}

	/**
	 * Switches the account of a previous key to the current key (RFC 8555 §7.3.5). Keeping the same account keeps its
	 * external binding valid, and any CAA records that name it. If the CA rejects the change, the account is deactivated
	 * instead, because its cached authorizations would let the previous key order certificates.
	 */
	async #retireKey(previous: KeyObject): Promise<void> {
		const { log } = this.#options;
		const kid = await this.#findAccount(previous);
		if (kid === undefined) return;

		try {
			const url = await this.resource("keyChange");
			const change = signJws(
				this.#key,
				{ jwk: publicJwk(this.#key), url },
				{ account: kid, oldKey: publicJwk(previous) },
			);
			await this.#sendSigned(url, { kid }, change, previous);
			log.info("replaced the key of the ACME account");
		} catch (error) {
			// Rethrow errors that may be temporary, so that an outage does not cost us the account.
			const isRejected = error instanceof AcmeError && (error.scope === "host" || error.type === "notImplemented");
			if (!isRejected) throw error;

			await this.#sendSigned(kid, { kid }, { status: "deactivated" }, previous);
			log.warn(`deactivated the previous ACME account, because its key cannot be replaced: ${error.message}`);
		}
	}

	/** Returns the URL of a key's account, or undefined if the key has no account or the account is deactivated. */
	async #findAccount(key: KeyObject): Promise<string | undefined> {
		try {
			const url = await this.resource("newAccount");
			const { headers, json } = await this.#sendSigned(url, { jwk: publicJwk(key) }, { onlyReturnExisting: true }, key);
			return json["status"] === "deactivated" ? undefined : headers.location;
		} catch (error) {
			// The scope `host` means that the CA has rejected just this request, as it does for a deactivated account.
			if (error instanceof AcmeError && (error.type === "accountDoesNotExist" || error.scope === "host"))
				return undefined;
			throw error;
		}
	}

	/** Runs work that every host depends on, and reports any failure with the scope `ca`, which pauses all orders. */
	async #forAllHosts<Result>(work: () => Promise<Result>): Promise<Result> {
		try {
			return await work();
		} catch (error) {
			this.#clearCache();
			throw new AcmeError("ca", errorMessage(error), error instanceof AcmeError ? error : {});
		}
	}

	/**
	 * Clears the cached directory and account, because a CA that has failed may come back with different URLs or without
	 * the account.
	 */
	#clearCache(): void {
		this.#directory = undefined;
		this.#accountUrl = undefined;
	}

	/**
	 * Signs and sends a request, and retries it if the CA rejects the nonce. `identity` is `{ kid }` for an existing
	 * account, or `{ jwk }` for a key that may have none.
	 */
	async #sendSigned(url: unknown, identity: object, payload: object | undefined, key = this.#key): Promise<AcmeReply> {
		let nonce = this.#nonces.pop();

		for (let attempt = 1; ; attempt++) {
			nonce ??= replayNonce(
				await this.#forAllHosts(async () =>
					this.#requireSuccess(await this.#send("HEAD", await this.resource("newNonce"))),
				),
			);
			const reply = await this.#send("POST", url, JSON.stringify(signJws(key, { nonce, url, ...identity }, payload)));

			nonce = replayNonce(reply);
			if (parseProblemType(reply.json) === "badNonce" && attempt < nonceAttemptsMax) continue;
			if (nonce !== undefined && this.#nonces.length < noncesMax) this.#nonces.push(nonce);
			return this.#requireSuccess(reply);
		}
	}

	#requireSuccess(reply: AcmeReply): AcmeReply {
		const { status, json, retryAtMs } = reply;
		if (status >= 200 && status < 300) return reply;

		const type = parseProblemType(json);
		const affectsAllHosts = status >= 500 || status === 429 || type === "rateLimited" || accountProblems.has(type);
		if (affectsAllHosts) this.#clearCache();

		const message = `the CA returned ${status}${type === undefined ? "" : `: ${problemText(json)}`}`;
		throw new AcmeError(affectsAllHosts ? "ca" : "host", message, {
			type: status === 404 && !affectsAllHosts ? "notFound" : type,
			status,
			retryAtMs,
		});
	}

	async #send(method: string, target: unknown, body?: string): Promise<AcmeReply> {
		const { directory, variables, signal, clock } = this.#options;
		const url = typeof target === "string" && URL.canParse(target) ? new URL(target) : undefined;
		// Plain HTTP is allowed only if the user has configured it for this origin in the directory's URL.
		if (url === undefined || (url.protocol !== "https:" && url.origin !== new URL(directory).origin)) {
			throw new AcmeError("host", "the CA's response has a missing or non-HTTPS URL");
		}

		const headers = body === undefined ? {} : { "content-type": "application/jose+json" };
		const ca = this.#readTrustedCertificates();

		try {
			const reply = await exchange(url, { method, headers, body, ca, variables, signal, timeoutMs, bytesMax });
			return {
				...reply,
				json: parseObject(reply.text),
				retryAtMs: parseRetryAfter(reply, clock.nowMs(), retryAfterMsMax),
			};
		} catch (error) {
			this.#clearCache();
			const code = errorCode(error) ?? "";
			const advice = /SELF_SIGNED|UNABLE_TO_/.test(code) ? "; set -acme-ca-file" : "";
			throw new AcmeError("ca", `cannot reach the CA at ${url.host}: ${errorMessage(error) || code}${advice}`);
		}
	}

	#readTrustedCertificates(): readonly string[] {
		const { caFile } = this.#options;
		if (caFile === undefined) return [];
		try {
			const certificates = readCertificatesInFile(caFile);
			if (certificates === undefined) throw new Error("the file contains no certificate");
			return [certificates];
		} catch (error) {
			throw new AcmeError("ca", `cannot use -acme-ca-file ${caFile}: ${errorMessage(error)}`);
		}
	}
}

function signJws(key: KeyObject, header: object, content: object | undefined): object {
	const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64url");
	const head = encode({ alg: "ES256", ...header });
	const payload = content === undefined ? "" : encode(content);

	const signature = sign("sha256", Buffer.from(`${head}.${payload}`), { key, dsaEncoding: "ieee-p1363" });
	return { protected: head, payload, signature: signature.toString("base64url") };
}

/** Returns the text of a problem document (RFC 8555 §6.7). */
export function problemText(problem: unknown): string {
	const fields = asObject(problem);
	return asString(fields["detail"]) ?? parseProblemType(fields) ?? "no reason given";
}

function parseProblemType(problem: JsonObject): string | undefined {
	return /^urn:.*:(\w+)$/.exec(asString(problem["type"]) ?? "")?.[1];
}

function replayNonce({ headers }: ExchangeResponse): string | undefined {
	return asString(headers["replay-nonce"]);
}
