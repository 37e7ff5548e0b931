import type { Announcement } from "../lib/api/index.ts";
import type { Clock, Random } from "../lib/env/index.ts";

/** Settings for repeated reads. */
export interface ReadRetries {
	/** Number of attempts (default: 5). */
	readonly attemptsMax?: number;
	/** The pause after the first failure doubles with each further one, up to `maxMs` (default: 250 ms and 60 s). */
	readonly backoff?: { readonly firstMs?: number; readonly maxMs?: number };
	/** For tests. */
	readonly clock?: Clock;
	readonly random?: Pick<Random, "next">;
}

/** TLS settings. All files are PEM files. */
export interface ClientTls {
	/** Trusted authorities (default: the system's). */
	readonly caFile?: string;
	/** Certificates (PEM) of trusted authorities, as text. */
	readonly caText?: string;
	/** A folder with trusted authorities. */
	readonly caFolder?: string;
	/** Certificates (PEM) of authorities to trust in addition to the system's. They have no effect with `caFile` or `caFolder`. */
	readonly moreAuthorities?: readonly string[];
	readonly certFile?: string;
	readonly keyFile?: string;
	/** The name in the agent's certificate, if it is not the host of the address. */
	readonly serverName?: string;
	/** False accepts any certificate (default: true). */
	readonly verify?: boolean;
}

/** A long-running program that shows its state in the web UI. */
export interface AnnouncedTool {
	readonly name: string;
	readonly version: () => Promise<string>;
	/** Returns the current state. It is sent to the agent, so it must not contain secrets. */
	readonly state: () => Pick<Announcement, "Ready" | "Summary" | "Files" | "Problems" | "Changes" | "Routes">;
	/** Lets a tool that knows its events say so. While it is idle, its state is read only after the next event and for renewals. */
	readonly activity?: {
		readonly isIdle: boolean;
		/** Calls `wake` once, unless the returned function is called first. */
		onNextEvent(wake: () => void): () => void;
	};
}

/** Options of a client. All have defaults. */
export interface ClientOptions {
	/** `host:port`, `http://...`, `https://...` or `unix:///path` (default: `127.0.0.1:8500`). */
	readonly address?: string;
	/** Uses HTTPS even if the address does not start with `https://`. */
	readonly tlsEnabled?: boolean;
	readonly tls?: ClientTls;
	/** The token for calls without their own. It never appears in errors. */
	readonly token?: string;
	/** A file with the token, if `token` is not set. It is read again when it changes. */
	readonly tokenFile?: string;
	/**
	 * Called with the path of a request whose answer is empty only because the token may not read any of its entries. With `lacksToken`, that is only
	 * possible: the request had no token, and the agent denies by default.
	 */
	readonly onAllHidden?: (path: string, why: { readonly lacksToken: boolean }) => void;
	/** A long-running program that announces its state to disco's agents. They show it in the web UI. */
	readonly tool?: AnnouncedTool;
	/** The `User-Agent` of the requests. The web UI shows it under "Used by". */
	readonly userAgent?: string;
	readonly basicAuth?: { readonly username: string; readonly password: string };
	/** The datacenter for calls without their own (default: the agent's). */
	readonly datacenter?: string;
	/** Longest time to connect (default: 10 s). */
	readonly connectTimeoutMs?: number;
	/** Longest time of a call that does not wait for changes (default: 60 s). */
	readonly timeoutMs?: number;
	/** Largest answer; a larger one fails with `ANSWER_TOO_LARGE` (default: 256 MiB). */
	readonly answerBytesMax?: number;
	/** Time after which an idle connection is closed; 0: immediately (default: 30 s). */
	readonly idleConnectionMs?: number;
	/**
	 * Sends requests that change nothing over plain HTTP without `node:http`, which needs less processor time and memory. Has no effect with TLS (default: false).
	 */
	readonly quickReads?: boolean;
	/** Repeats reads that fail with a `retryable` error; `{}` makes 5 attempts (default: no repetition). Writes are never repeated. */
	readonly retry?: ReadRetries;
}
