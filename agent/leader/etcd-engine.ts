import type { Clock, Random } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { readTextFileSync } from "../../lib/node/index.ts";
import { clientCaCerts, readTlsFiles } from "../../lib/tls/index.ts";
import type { ClusterConfig, EtcdEngineConfig } from "../config/index.ts";
import type { Leadership } from "../endpoints/index.ts";
import type { EtcdClientOptions, EtcdLog, KnownLog } from "../etcd/index.ts";
import { type CommandResult, createStateMachine } from "../fsm/index.ts";
import type { Peer } from "../raft/index.ts";
import { StateStore } from "../state/index.ts";

/** A server's state, with its log in etcd. */
export interface EtcdEngine {
	readonly store: StateStore;
	readonly log: EtcdLog<CommandResult>;
	readonly leadership: Leadership;
}

const passwordBytesMax = 4_096;

/** Creates the engine. `log.start()` connects it. Fails with `TLS_FILE_INVALID` or `PASSWORD_FILE_INVALID`. */
export async function createEtcdEngine(parts: {
	readonly self: Peer;
	readonly config: EtcdEngineConfig;
	readonly cluster: Pick<ClusterConfig, "snapshotAfterEntries">;
	readonly datacenter: string;
	readonly knownLog?: KnownLog | undefined;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** Called when the log has stopped, because a newer version wrote data that this one cannot read. */
	readonly onNewerData: () => void;
	readonly wakeSlices: (slice: () => void) => void;
	readonly hashSecret: (secret: string) => string;
}): Promise<EtcdEngine> {
	const { self, config, datacenter, clock, random, logger } = parts;
	const { endpoints, prefix, leaseMs } = config;
	const { snapshotAfterEntries } = parts.cluster;

	const access = createCredentialReaders(config);
	// Read the files now, so that errors are reported at startup rather than when connecting.
	access.tls?.();
	access.login?.password();

	// Import the etcd client lazily, so that agents that do not use etcd do not load it.
	const { EtcdLog, openEtcdClient } = await import("../etcd/index.ts");

	const store = new StateStore({ wakeSlices: parts.wakeSlices, hashSecret: parts.hashSecret });
	const observers: ((hasLeadership: boolean) => void)[] = [];
	let hasLeadership = false;

	const log = new EtcdLog<CommandResult>({
		self,
		prefix,
		datacenter,
		knownLog: parts.knownLog,
		leaseMs,
		clock,
		random,
		logger,
		client: openEtcdClient({ endpoints, ...access, clock, logger }),
		snapshotAfterEntries,
		machine: createStateMachine(store),
		onNewerData: parts.onNewerData,
		onLeading: (isLeader) => {
			hasLeadership = isLeader;
			logger.info(isLeader ? "this server is now the leader" : "this server is no longer the leader");
			for (const observer of observers) observer(isLeader);
		},
	});

	return {
		store,
		log,
		leadership: {
			// When a suspended machine wakes up, the lease may have expired before its timer fires.
			isLeader: () => hasLeadership && log.state().role === "leader",
			observe: (observer) => void observers.push(observer),
		},
	};
}

/** Returns functions that reread the certificates and the password for each connection. */
function createCredentialReaders({ tls, login }: EtcdEngineConfig): Pick<EtcdClientOptions, "tls" | "login"> {
	return {
		...(tls === undefined ? {} : { tls: () => readTlsOptions(tls) }),
		...(login === undefined ? {} : { login: { user: login.user, password: () => readPassword(login.passwordFile) } }),
	};
}

function readTlsOptions(tls: NonNullable<EtcdEngineConfig["tls"]>) {
	const { ca, cert, key } = readTlsFiles(tls);
	const clientCertificate = cert === undefined || key === undefined ? {} : { cert, key };
	return {
		ca: clientCaCerts(ca).join("\n"),
		...clientCertificate,
		...(tls.serverName === "" ? {} : { serverName: tls.serverName }),
	};
}

/** Reads the password from a single-line file. Errors include the path, but never any of the file's content. */
function readPassword(path: string): string {
	const advice = "put the password in a text file with a single line";
	let text: string;
	try {
		text = readTextFileSync(path, { maxBytes: passwordBytesMax });
	} catch (error) {
		throw passwordFileError(`failed to read engine_password_file: ${errorMessage(error)}; ${advice}`);
	}

	const password = text.replace(/\r?\n$/, "");
	if (password === "" || /[\r\n]/.test(password))
		throw passwordFileError(
			`engine_password_file ${path} ${password === "" ? "is empty" : "has several lines"}; ${advice}`,
		);
	return password;
}

function passwordFileError(text: string): DiscoError {
	return new DiscoError("PASSWORD_FILE_INVALID", text);
}
