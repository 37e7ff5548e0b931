import type { Client } from "../../client/index.ts";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { formatDuration } from "../../lib/duration.ts";
import type { Random } from "../../lib/env/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import type { SecretListener } from "../../lib/secrets/managed-secret.ts";
import { createDenialTracker } from "../../protocol/tools/denial-tracker.ts";
import type { Dependency, KeySecrets, NomadRead, Selection } from "../dependencies/index.ts";
import { unknownServiceWarner } from "../report/unknown-services.ts";
import type { WatchHealth } from "../report/watch-health.ts";
import { createWatches, type Runner } from "../runner/index.ts";
import { joinKeyReads } from "../sources/joined-key-reads.ts";
import { joinServiceReads } from "../sources/joined-service-reads.ts";
import { withSecrets } from "../sources/secret-watches.ts";
import type { Dependencies, SessionOptions, SessionWatches } from "./session-parts.ts";

/**
 * Consul's default limit on connections per client, which is used to warn about too many watches. A disco agent has no
 * such limit.
 */
const consulConnectionsMax = 200;

/** The maximum number of filters and prepared queries whose rejected instances are kept for the status. */
const selectionsMax = 10_000;

/** Disables the jitter of retry delays. consul-template has no jitter, and the recorded tests measure these delays. */
const noJitter: Random = { next: () => 1, bytes: nodeRandom.bytes };

/** Creates the watches, which log their failures and pass their data to the runner. */
export function createSessionWatches(
	{ config, log, client, secrets, withHiddenReadCheck, times }: Dependencies,
	health: WatchHealth,
	options: SessionOptions,
	certificatePaths: readonly string[],
	runner: () => Runner,
): SessionWatches {
	let hasWarnedAboutLimit = false;
	const warnAboutConnectionLimit = (count: number) => {
		if (hasWarnedAboutLimit || count < consulConnectionsMax || config.compat) return;
		hasWarnedAboutLimit = true;
		log.warn(
			`watching ${count} dependencies, each with its own connection. Consul closes connections above limits.http_max_conns_per_client (default: ${consulConnectionsMax}); raise that limit in Consul's configuration`,
		);
	};

	// This remembers which permission errors were already logged, so that repetitions are logged only at debug level.
	const denials = createDenialTracker();
	// Combining reads into fewer requests is disabled for etcd, and with -compat, because the agent must then receive
	// exactly the requests that consul-template would send.
	const joinsReads = !config.compat && config.etcdAddress === undefined;
	const readClient = withHiddenReadCheck(joinsReads ? withJoinedReads(client) : client);

	let nomadReaderPromise: Promise<NomadRead> | undefined;
	const nomad: NomadRead = async (...query) => {
		nomadReaderPromise ??= import("../sources/nomad-client.ts").then(({ nomadReader }) =>
			nomadReader(config.nomad, process.env, config.compat),
		);
		return (await nomadReaderPromise)(...query);
	};

	const receive = (dependency: Dependency, value: unknown, keySecrets?: KeySecrets) => {
		const { id } = dependency;
		health.received(id);
		options.onData?.(dependency, value, keySecrets);
		log.trace(`received ${id}`);
		runner().received(id, value, keySecrets);
	};

	const createSecretListener = (dependency: Dependency): SecretListener => ({
		onValue(value) {
			health.succeeded(dependency.id);
			runner().readFinished(dependency.id, true);
			receive(dependency, value);
		},
		onTransientError(error) {
			health.failed(dependency.id, error);
			runner().readFinished(dependency.id, false);
		},
		onFailure: (error) => runner().watchFailed(dependency, error),
	});

	const selections = new BoundedMap<string, Selection>({ entriesMax: selectionsMax });
	const warnIfUnknown = joinsReads && config.routes === undefined ? unknownServiceWarner(client, log) : undefined;
	const watches = createWatches({
		clock: nodeClock,
		random: config.compat ? noJitter : nodeRandom,
		async fetch(dependency, query) {
			const fetched = await dependency.fetch({ client: readClient, clock: nodeClock, nomad }, query);
			if (fetched.selection !== undefined) selections.set(dependency.id, fetched.selection);
			await warnIfUnknown?.(dependency, query, fetched);
			return fetched;
		},
		joinsKeys: joinsReads,
		waitMs: config.blockQueryWaitMs,
		maxStaleMs: config.maxStaleMs,
		retry: config.consul.retry,
		agentReturn: client.agentReturn,
		nomadRetry: config.nomadRetry,
		honourNoRetry: config.compat || config.once,
		firstValueOnly: config.once,
		waitsForPermissions: !config.once || config.timeoutMs !== undefined,
		errOnFailedLookup: config.errOnFailedLookup && config.once,
		onAbsent: ({ id }) => health.absent(id),
		onValue(dependency, value, index, keySecrets) {
			const { id, secret, server } = dependency;
			// Only responses from the agent are timed. `server` is set for other sources, such as Nomad.
			if (server === undefined) times?.received(dependency, index);
			if (secret !== undefined) secrets.redactor.add(id, value, secret);
			if (keySecrets !== undefined) secrets.redactor.add(id, keySecrets.texts);
			receive(dependency, value, keySecrets);
		},
		onResponse({ id }) {
			health.succeeded(id);
			denials.recordSuccess(id);
			runner().readFinished(id, true);
		},
		onHang({ id }) {
			health.recordRestart();
			log.warn(`${id}: the read hung without a response or an error; retrying`);
		},
		onRetry({ id }, error, attempt, retryInMs) {
			health.failed(id, error);
			warnAboutConnectionLimit(watches.size());
			runner().readFinished(id, false);

			const wait = Number.isFinite(retryInMs) ? formatDuration(Math.round(retryInMs)) : undefined;
			const when = wait === undefined ? "when the agent is back" : `in ${wait}`;
			const retryNote = config.compat ? ` (retry attempt ${attempt} after "${wait}")` : `; retrying ${when}`;
			const firstLevel = error.code === "READ_DENIED" ? "error" : "warn";
			const level = config.compat || denials.shouldLog(id, error) ? firstLevel : "debug";
			log[level](`${config.compat ? "(view) " : ""}${id}: ${error.message}${retryNote}`);
		},
		onFailed: (dependency, error) => runner().watchFailed(dependency, error),
	});

	return {
		...withSecrets(watches, secrets, createSecretListener, certificatePaths),
		findSelection: (id) => selections.peek(id),
	};
}

/** Returns a client that combines concurrent reads of keys and services into fewer requests. */
function withJoinedReads(client: Client): Client {
	return {
		...client,
		kv: { ...client.kv, get: joinKeyReads(client, nodeClock) },
		health: { ...client.health, service: joinServiceReads(client, nodeClock) },
	};
}
