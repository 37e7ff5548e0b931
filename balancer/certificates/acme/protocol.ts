import { createHash, createPrivateKey } from "node:crypto";
import { Backoff } from "../../../lib/async/backoff.ts";
import { pause } from "../../../lib/env/index.ts";
import { asList, asObject, asString, type JsonObject } from "../../../lib/json/json-object.ts";
import { createSigningRequest } from "../../../lib/x509/index.ts";
import { minuteMs, registeredDomain } from "../order-limits.ts";
import { isToken } from "../order-records.ts";
import { privateKeyText } from "../pair.ts";
import { hasWildcard, namesIn } from "../subjects.ts";
import { generateEcKey } from "./account-key.ts";
import {
	AcmeError,
	type Ca,
	type Challenge,
	type IssuedCertificate,
	type RenewalWindow,
	type ServeToken,
	type StartedOrder,
} from "./ca.ts";
import { parseIssuedCertificate } from "./issued.ts";
import { type AcmeReply, AcmeSession, problemText, type SessionOptions } from "./session.ts";

export interface ProtocolOptions extends SessionOptions {
	/** The thumbprint of the account's key, which is part of every challenge response. */
	readonly thumbprint: string;
	readonly profile?: string | undefined;
	/** Waits until the balancers respond to an HTTP-01 token. */
	readonly awaitToken?: (host: string, token: string) => Promise<void>;
	/** Publishes the TXT records for a DNS-01 challenge while `validate` runs. */
	readonly withRecords: (subject: string, txtValues: readonly string[], validate: () => Promise<void>) => Promise<void>;
}

/** An order that takes longer than this is resumed later, so that it does not delay other orders. */
const waitMsMax = 2 * minuteMs;
/**
 * The longest `Retry-After` that is obeyed while polling a pending order or authorization. Longer values are ignored,
 * because ZeroSSL asks for a day's wait on objects that it finishes in seconds.
 */
const pendingRetryAfterMsMax = 30_000;
/** The longest `Retry-After` that is obeyed while the CA is issuing the certificate. */
const processingRetryAfterMsMax = 10 * minuteMs;
/** The pauses between attempts while a replica of the CA lags behind. */
const replicaPausesMs = [250, 500, 1_000, 2_000, 4_000, 8_000];

/** Orders certificates with HTTP-01 or DNS-01 (RFC 8555 §7), and reads renewal information (RFC 9773). */
export class AcmeCa implements Ca {
	readonly #options: ProtocolOptions;
	readonly #session: AcmeSession;

	constructor(options: ProtocolOptions) {
		this.#options = options;
		this.#session = new AcmeSession(options);
	}

	async order(host: string, replaces: string | undefined): Promise<StartedOrder> {
		const session = this.#session;
		const canReplace = replaces !== undefined && (await session.resource("renewalInfo")) !== undefined;
		const replacement = canReplace ? { replaces } : undefined;

		try {
			const identifiers = namesIn(host).map((value) => ({ type: "dns", value }));
			const payload = { identifiers, profile: await this.#checkedProfile(), ...replacement };
			const { headers } = await session.post(await session.resource("newOrder"), payload);
			if (headers.location === undefined) throw new AcmeError("host", "the CA's response has no URL for the order");
			return { url: headers.location, privateKey: privateKeyText(generateEcKey()) };
		} catch (error) {
			if (!(error instanceof AcmeError)) throw error;

			// Retry without `replaces`, which the CA rejects if the certificate belongs to a previous account, or if another
			// order is already replacing it.
			const isRejected = error.scope === "host" && error.retryAtMs === undefined;
			if (canReplace && isRejected) return this.order(host, undefined);
			throw narrowRateLimit(error, host);
		}
	}

	async finish(
		host: string,
		{ url, privateKey, challenge }: StartedOrder,
		serve?: ServeToken,
	): Promise<IssuedCertificate> {
		let order = await this.#post(url);

		// Complete the challenges. For an invalid order, this throws the reason why its authorization has failed.
		if (order.json["status"] === "pending" || order.json["status"] === "invalid") {
			const urls = asList(order.json["authorizations"]).slice(0, namesIn(host).length);
			await this.#authorize(host, urls, challenge ?? (hasWildcard(host) ? "dns-01" : "http-01"), serve);
			order = await this.#pollWhile(["pending"], url, await this.#post(url));
		}

		if (order.json["status"] === "ready") order = await this.#finalize(host, { url, privateKey }, order);

		// Wait for the certificate. This also waits on `pending` and `ready`, because a lagging replica of the CA can still
		// report a status from before finalization.
		const { json } = await this.#pollWhile(["pending", "ready", "processing"], url, order);
		if (json["status"] !== "valid") throw new AcmeError("host", `the order has failed: ${problemText(json["error"])}`);
		return parseIssuedCertificate(host, `${privateKey}${(await this.#post(json["certificate"])).text}`);
	}

	async renewalWindow(renewalId: string): Promise<RenewalWindow | undefined> {
		const base = await this.#session.resource("renewalInfo");
		if (base === undefined) return undefined;

		const { json, retryAtMs } = await this.#session.get(`${base.replace(/\/$/, "")}/${renewalId}`);
		const time = (field: string) => Date.parse(asString(asObject(json["suggestedWindow"])[field]) ?? "");
		const [startMs, endMs] = [time("start"), time("end")];
		// The negated comparison also catches unparsable times, which are NaN.
		if (!(startMs < endMs)) throw new AcmeError("host", "the CA's renewal information is not valid", { retryAtMs });
		return { startMs, endMs, retryAtMs };
	}

	/**
	 * Returns the configured certificate profile. Throws if the CA does not offer it, because a CA without profiles would
	 * otherwise ignore it silently.
	 */
	async #checkedProfile(): Promise<string | undefined> {
		const { profile } = this.#options;
		if (profile === undefined) return undefined;

		const offered = Object.keys(asObject((await this.#session.meta())["profiles"]));
		if (offered.includes(profile)) return profile;
		throw new AcmeError(
			"ca",
			`-acme-profile: the CA has no profile "${profile}"; it offers ${offered.join(", ") || "none"}`,
		);
	}

	/**
	 * Completes the challenge of each pending authorization at these URLs. Throws if any authorization is not valid
	 * afterwards.
	 */
	async #authorize(
		host: string,
		urls: readonly unknown[],
		type: Challenge,
		serve: ServeToken | undefined,
	): Promise<void> {
		const { thumbprint, withRecords, awaitToken } = this.#options;
		const findChallenge = ({ json }: AcmeReply) =>
			asList(json["challenges"])
				.map(asObject)
				.find((each) => each["type"] === type);

		const requireValid = (reply: AcmeReply) => {
			if (reply.json["status"] === "valid") return;
			throw new AcmeError(
				"host",
				`the CA could not validate the host: ${problemText(findChallenge(reply)?.["error"])}`,
			);
		};

		const pending: { readonly url: unknown; readonly reply: AcmeReply; readonly challenge: JsonObject }[] = [];
		for (const url of urls) {
			const reply = await this.#post(url);
			const challenge = findChallenge(reply);
			if (reply.json["status"] !== "pending") requireValid(reply);
			else if (challenge === undefined) throw new AcmeError("host", `the CA does not offer the ${type} challenge`);
			else pending.push({ url, reply, challenge });
		}

		const validate = async () => {
			for (const { url, reply, challenge } of pending) {
				if (type === "http-01") {
					const { token } = challenge;
					if (!isToken(token)) throw new AcmeError("host", "the CA's challenge has no valid token");
					await serve?.(token);
					await awaitToken?.(host, token);
				}

				if (challenge["status"] === "pending") await this.#startValidation(challenge);
				requireValid(await this.#pollWhile(["pending"], url, reply));
			}
		};

		const txtValues = pending.map(({ challenge }) =>
			createHash("sha256").update(`${challenge["token"]}.${thumbprint}`).digest("base64url"),
		);
		await (type === "dns-01" && txtValues.length > 0 ? withRecords(host, txtValues, validate) : validate());
	}

	/**
	 * Tells the CA to validate a challenge. It is not an error if an earlier attempt has already done so: Let's Encrypt
	 * shows a challenge as pending while it validates, and the authorization has the result in either case.
	 */
	async #startValidation(challenge: JsonObject): Promise<void> {
		try {
			await this.#post(challenge["url"], {});
		} catch (error) {
			if (!isStateConflict(error)) throw error;
		}
	}

	/**
	 * Sends the certificate signing request (CSR) for an order that is ready, and returns the order. If the CA disagrees
	 * about its state, the order is read again, because a replica may lag or an earlier attempt may have succeeded.
	 */
	async #finalize(host: string, { url, privateKey }: StartedOrder, ready: AcmeReply): Promise<AcmeReply> {
		const { clock, signal } = this.#options;
		const request = createSigningRequest({ dnsNames: namesIn(host) }, createPrivateKey(privateKey));
		const csr = Buffer.from(request.replace(/-----.*-----/g, ""), "base64").toString("base64url");

		for (const pauseMs of replicaPausesMs) {
			try {
				return await this.#post(ready.json["finalize"], { csr });
			} catch (error) {
				if (!isStateConflict(error)) throw error instanceof AcmeError ? narrowRateLimit(error, host) : error;
			}

			await pause(pauseMs, clock, signal);
			const order = await this.#pollWhile(["pending"], url, await this.#post(url));
			if (order.json["status"] !== "ready") return order;
		}

		throw new AcmeError("pending", "the CA shows the order as ready, but does not finalize it yet");
	}

	/**
	 * Sends a signed request about an order; without a payload, it just reads the object. Retries on 404, which Let's
	 * Encrypt's replicas return for newly created objects.
	 */
	async #post(url: unknown, payload?: object): Promise<AcmeReply> {
		const { clock, signal } = this.#options;

		for (let attempt = 0; ; attempt++) {
			try {
				return await this.#session.post(url, payload);
			} catch (error) {
				if (!(error instanceof AcmeError) || error.type !== "notFound") throw error;

				const pauseMs = replicaPausesMs[attempt];
				if (pauseMs === undefined) throw new AcmeError("pending", error.message, error);
				await pause(pauseMs, clock, signal);
			}
		}
	}

	/** Polls an order or authorization for as long as it has one of these statuses. `first` is its last known state. */
	async #pollWhile(statuses: readonly unknown[], url: unknown, first: AcmeReply): Promise<AcmeReply> {
		const { clock, signal } = this.#options;
		const endMs = clock.monotonicMs() + waitMsMax;
		let reply = first;
		const backoff = new Backoff({ firstMs: 250, maxMs: 5_000 });

		while (statuses.includes(reply.json["status"])) {
			const pauseMs = backoff.nextMs();
			const retryAfterMs = (reply.retryAtMs ?? 0) - clock.nowMs();
			const retryAfterMsMax =
				reply.json["status"] === "processing" ? processingRetryAfterMsMax : pendingRetryAfterMsMax;
			const waitMs = retryAfterMs > retryAfterMsMax ? pauseMs : Math.max(pauseMs, retryAfterMs);

			if (clock.monotonicMs() + waitMs > endMs)
				throw new AcmeError("pending", "the CA has not finished the order yet", {
					retryAtMs: clock.nowMs() + waitMs,
				});
			await pause(waitMs, clock, signal);
			reply = await this.#post(url);
		}
		return reply;
	}
}

/** Returns whether the CA has rejected a step because the object is not in the state that we last read. */
function isStateConflict(error: unknown): boolean {
	return error instanceof AcmeError && (error.status === 409 || error.type === "orderNotReady");
}

/**
 * Narrows the scope of a rate-limit error to the host or domain that it mentions, so that it does not delay the orders
 * of other hosts. Let's Encrypt identifies the host or domain only in the message text.
 */
function narrowRateLimit(error: AcmeError, host: string): AcmeError {
	if (error.type !== "rateLimited") return error;

	const mentions = (name: string) => error.message.split(/[^\w.*-]+/).includes(name);
	// "exact set" appears in the message for the limit on certificates with the same names.
	const isForHost = namesIn(host).some(mentions) || /exact set/.test(error.message);
	if (isForHost) return new AcmeError("host", error.message, error);
	return mentions(registeredDomain(host)) ? new AcmeError("domain", error.message, error) : error;
}
