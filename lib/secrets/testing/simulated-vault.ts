import { FakeClock } from "../../env/testing/fake-clock.ts";
import { DiscoError } from "../../errors.ts";
import { createLogger } from "../../log/index.ts";
import type { ConnectionSettings, Request, Response } from "../connection.ts";
import { Redactor } from "../redactor.ts";
import type { SecretRequest } from "../request.ts";
import { type VaultConfig, vaultSettings } from "../settings.ts";
import { Vault } from "../vault.ts";

export const hourMs = 3_600_000;

type Reply = readonly [status: number, body: object];

/**
 * A model of Vault for tests that span hours, because the real one cannot run on a simulated clock. It has KV engines
 * at `secret/` (version 2) and `old/`, and creates leases at `db/creds/app`. Leases and login tokens last for an hour,
 * and can be renewed for up to ten hours.
 */
export class SimulatedVault {
	readonly clock = new FakeClock(Date.now());
	/** The lines that the client has logged. */
	readonly lines: string[] = [];
	readonly requests: { readonly path: string; readonly token: string; readonly body: Record<string, unknown> }[] = [];
	/** The secrets, by API path. */
	readonly data = new Map<string, object>();
	/** Overrides the response to selected requests. `unreachable` makes the connection fail. */
	override: (path: string) => Reply | "unreachable" | undefined = () => undefined;
	/** The errors for a token that does not exist. OpenBao returns only the first one. */
	tokenErrors = ["permission denied", "invalid token"];
	/** The client certificates that were presented in requests. */
	readonly certificates = new Set<string | undefined>();
	/**
	 * The leases and login tokens by name. `endMs` is the current expiry time, and `maxMs` the latest that renewals can
	 * reach.
	 */
	readonly #grants = new Map<string, { readonly maxMs: number; endMs: number }>();

	settings(config: Partial<VaultConfig> = {}, variables: Record<string, string> = {}) {
		const mode = { once: false, keepsRunning: true, dry: false, compat: false };
		return vaultSettings({ vault: { token: "root" }, autoAuth: undefined, ...mode, ...config }, variables);
	}

	/** Creates a Vault client that is connected to this model. */
	open(config: Partial<VaultConfig> = {}): Vault {
		const { clock } = this;
		// `slice` removes the timestamp from each line.
		const log = createLogger({ level: "info", clock, write: (line) => this.lines.push(line.slice(25).trim()) });
		const connect = ({ tls }: ConnectionSettings) => ({
			send: async (request: Request) => {
				this.certificates.add(tls.certFile);
				return this.#handle(request);
			},
			close() {},
		});

		return new Vault(this.settings(config), {
			clock,
			random: { next: () => 0.5 },
			log,
			redactor: new Redactor(),
			connect,
		});
	}

	/** Follows a secret, and returns its values and final errors as they arrive. */
	async follow(vault: Vault, request: SecretRequest) {
		const values: {
			readonly Data: Record<string, unknown>;
			readonly LeaseID: string;
			readonly Cert: string;
			readonly Key: string;
		}[] = [];
		const failures: string[] = [];
		const stop = new AbortController();
		const listener = {
			onValue: (value: unknown) => void values.push(value as (typeof values)[number]),
			onTransientError() {},
			onFailure: ({ message }: Error) => void failures.push(message),
		};

		await vault.follow(request, listener, stop.signal);
		await this.clock.advanceAsync(0);
		return { values, failures, stop: () => stop.abort() };
	}

	/** Returns the number of requests so far whose path starts with the prefix. */
	count(pathPrefix: string): number {
		return this.requests.filter(({ path }) => path.startsWith(pathPrefix)).length;
	}

	/** Returns whether a lease or login token exists and has not expired. */
	isValid(name: string | undefined): boolean {
		return (this.#grants.get(name ?? "")?.endMs ?? 0) > this.clock.monotonicMs();
	}

	revoke(name: string | undefined): void {
		this.#grants.delete(name ?? "");
	}

	#handle({ target, headers, body: text = "{}", method }: Request): Response {
		const path = target.slice("/v1/".length);
		const [token, body] = [headers["X-Vault-Token"] ?? "", JSON.parse(text)];
		this.requests.push({ path, token, body });

		const reply = this.override(path) ?? this.#reply(path, token, method === "PUT" ? body : undefined);
		if (reply === "unreachable") throw new DiscoError("SERVER_UNREACHABLE", "cannot reach Vault", { retryable: true });
		return { status: reply[0], headers: {}, text: JSON.stringify(reply[1]) };
	}

	#reply(path: string, token: string, body: Record<string, string> | undefined): Reply {
		const isLoginToken = token.startsWith("login");
		if (path.endsWith("/login")) return [200, { auth: this.#auth(this.#create("login")) }];
		if (isLoginToken && !this.isValid(token)) return [403, { errors: this.tokenErrors }];

		if (path === "auth/token/lookup-self") return [200, { data: { ttl: 0 } }];
		if (path === "auth/token/renew-self")
			return isLoginToken ? [200, { auth: this.#auth(token) }] : [400, { errors: ["invalid lease ID"] }];

		if (path.startsWith("sys/internal/ui/mounts/")) {
			const mount = path.split("/")[4];
			const options = { version: mount === "secret" ? "2" : "1" };
			return [
				200,
				{ data: { path: `${mount}/`, type: mount === "secret" || mount === "old" ? "kv" : "other", options } },
			];
		}

		// A read of `db/creds/app` creates a lease, and a request with a `lease_id` renews one.
		const lease = path === "db/creds/app" ? this.#create("lease") : body?.["lease_id"];
		if (lease !== undefined) {
			if (!this.isValid(lease)) return [400, { errors: ["lease not found"] }];
			return [
				200,
				{ lease_id: lease, renewable: true, lease_duration: this.#extend(lease), data: { password: lease } },
			];
		}

		if (body !== undefined) return [200, { data: { version: 1 } }];
		const data = this.data.get(path);
		return data === undefined
			? [404, { errors: [] }]
			: [200, { data, lease_duration: path.startsWith("old/") ? 2_764_800 : 0 }];
	}

	#create(kind: string): string {
		const name = `${kind}-${this.requests.length}`;
		const nowMs = this.clock.monotonicMs();
		this.#grants.set(name, { endMs: nowMs + hourMs, maxMs: nowMs + 10 * hourMs });
		return name;
	}

	/** Extends a grant, and returns its new duration in seconds. */
	#extend(name: string): number {
		const nowMs = this.clock.monotonicMs();
		const grant = this.#grants.get(name) ?? { endMs: 0, maxMs: 0 };
		grant.endMs = Math.min(nowMs + hourMs, grant.maxMs);
		return Math.floor((grant.endMs - nowMs) / 1000);
	}

	#auth(token: string): object {
		return { client_token: token, renewable: true, lease_duration: this.#extend(token) };
	}
}
