import type { AnnouncedTool, Client } from "../../client/index.ts";
import { formatDuration } from "../../lib/duration.ts";
import { Activity, type Random } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom, notifySystemdReady } from "../../lib/node/index.ts";
import { childEnvironment, type EnvironmentFilter, passAllVariables } from "../../lib/process/environment.ts";
import { runCommand } from "../../lib/process/run-command.ts";
import { withoutBalancerSecrets } from "../../lib/routes/secret-variables.ts";
import type { SecretListener } from "../../lib/secrets/managed-secret.ts";
import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import { createDenialTracker } from "../../lib/tools/denial-tracker.ts";
import { createHiddenEntriesWarner } from "../../lib/tools/hidden-entries.ts";
import type { BalancerDependencies } from "../balancer/dependencies.ts";
import type { Balancer } from "../balancer/main.ts";
import type { RuntimeConfig, TemplateConfig } from "../config/index.ts";
import type { Dependency, NomadRead } from "../dependencies/index.ts";
import { createHaproxy, type Haproxy, isApplied } from "../haproxy/index.ts";
import { createExecMark } from "../process/exec-mark.ts";
import { createSupervisor, type Supervisor } from "../process/supervisor.ts";
import { createLeftovers } from "../publish/leftovers.ts";
import type { SourceWatch } from "../render/hot-reload.ts";
import { keySnapshot } from "../render/key-snapshot.ts";
import type { RenderingDependencies } from "../render/recorder.ts";
import { announcedState } from "../report/announcement.ts";
import { ChangeTimes } from "../report/change-times.ts";
import type { Reason } from "../report/reasons.ts";
import { redactedStatus, type Status, templateStatus } from "../report/status.ts";
import { unknownServiceWarner } from "../report/unknown-services.ts";
import { createWatchHealth, type WatchHealth } from "../report/watch-health.ts";
import {
	createRunner,
	createWatches,
	type Runner,
	type RunnerEnd,
	type RunnerTemplate,
	type Waiting,
	type Watches,
} from "../runner/index.ts";
import { openSource, type Source } from "../sources/agent-client.ts";
import { joinKeyReads } from "../sources/joined-key-reads.ts";
import { joinServiceReads } from "../sources/joined-service-reads.ts";
import { withSecrets } from "../sources/secret-watches.ts";
import { createSharing, type Sharing } from "../sources/sharing.ts";
import { loadTemplate } from "../units/load-template.ts";
import { type LoadedUnits, loadUnits } from "../units/load-units.ts";
import { createRunnerTemplate, type Unit, type UnitDependencies } from "../units/unit.ts";
import { vaultVariables } from "./process-secrets.ts";

/**
 * The exit codes (RUNNER.md). Two of them do not exist in consul-template: `changes` means that `-dry -diff` found
 * differences, and `expired` means that data was still missing after `-timeout`.
 */
export const exitCodes = { changes: 2, expired: 3, interrupted: 12, usage: 13, failed: 14, configuration: 15 } as const;

/** Runs one configuration: its templates, watches and supervised program. A reload creates a new session. */
export interface Session {
	/** Resolves with the exit status when the work is done or has failed, and also after `stop`. */
	run(): Promise<number>;
	/** Returns the status of the templates, including the data that they are waiting for. */
	status(): Status;
	/** Returns whether a supervised program is running. */
	isSupervising(): boolean;
	/** Forwards a signal to the supervised program, if it is running. */
	forward(signal: NodeJS.Signals): void;
	/** Removes a balancer's machine from DNS. Call it before stopping if the machine will no longer serve requests. */
	leaveDns(): Promise<void>;
	/** Stops the supervised program and the watches, and resolves when both have stopped. */
	stop(): Promise<void>;
}

export interface SessionOptions {
	/** Whether to fail if a template cannot be loaded. */
	readonly strict: boolean;
	readonly secrets: ProcessSecrets;
	/** Receives the output of `-dry`. By default, it goes to standard output. */
	readonly print?: (text: string) => void;
	/** Called with every value that arrives. */
	readonly onData?: (dependency: Dependency, value: unknown) => void;
	/** Called when a balancer has started or reloaded its proxy. */
	readonly onProxyLoaded?: () => void;
}

/** How long `-once` waits for HAProxy's servers to match the catalog. */
const haproxySyncTimeoutMs = 10_000;

/**
 * Consul's default limit on connections per client, which is used to warn about too many watches. A disco agent has no
 * such limit.
 */
const consulConnectionsMax = 200;

/** Disables the jitter of retry delays. consul-template has no jitter, and the recorded tests measure these delays. */
const noJitter: Random = { next: () => 1, bytes: nodeRandom.bytes };

/** Returns the environment variables for a child process. */
type VariablesFor = (filter: EnvironmentFilter) => Readonly<Record<string, string>>;

/** The objects that are needed to prepare a session. */
interface Dependencies {
	readonly config: RuntimeConfig;
	readonly log: Logger;
	readonly client: Client;
	readonly secrets: ProcessSecrets;
	/** Wraps a client so that a list that is empty only because of the token's permissions becomes an error. */
	readonly withHiddenReadCheck: Source["withHiddenReadCheck"];
	/** Undefined if the configuration has no `haproxy` blocks. */
	readonly haproxy: Haproxy | undefined;
	/** Undefined if the configuration has no `routes` block. */
	readonly balancer: Balancer | undefined;
	/** Measures how long changes take. Undefined if this program does not report to an agent. */
	readonly times: ChangeTimes | undefined;
}

/** Everything that a prepared session consists of. */
interface PreparedSession extends Dependencies, LoadedUnits {
	readonly renderingDeps: RenderingDependencies;
	readonly program: Supervisor;
	readonly health: WatchHealth;
	readonly watches: Watches;
	readonly sharing: Sharing | undefined;
	readonly runner: Runner;
	/** Set while the template sources are being watched. */
	hotReload?: SourceWatch;
}

/**
 * Loads the templates and prepares the session. Nothing starts until `run` is called.
 *
 * A template that cannot be loaded is reported when it is rendered, and does not stop the others. With `strict`, it is
 * an error instead. `strict` is used with `-compat`, and during a reload, where the old session can keep running.
 *
 * Errors: those of `loadTemplate` and `openSource`.
 */
export async function prepareSession(config: RuntimeConfig, log: Logger, options: SessionOptions): Promise<Session> {
	const { secrets } = options;
	for (const warning of config.warnings ?? []) log.warn(warning);

	// This is assigned at the end of this function, but the callbacks below may be called before that.
	let session: PreparedSession | undefined;
	const times = isAnnounced(config) && config.etcdAddress === undefined ? new ChangeTimes(nodeClock) : undefined;
	const activity = new Activity(nodeClock);

	const tool = createAnnouncedTool(config, activity, times, () => session);

	const source = await openSource(config, createHiddenEntriesWarner(log), isAnnounced(config) ? tool : undefined);
	const { client, withHiddenReadCheck } = source;
	const connectionVariables = { ...source.variables, ...vaultVariables(config) };
	const variablesFor: VariablesFor = (filter) => buildChildVariables(config, connectionVariables, filter);

	const haproxy = createHaproxyDriver({ config, log, client, withHiddenReadCheck, times }, variablesFor);
	const balancer = await createBalancer(config, variablesFor, {
		client: withHiddenReadCheck(client),
		activity,
		log,
		onPartialsChanged: () => session?.hotReload?.reloadAll(),
		onLoaded(file) {
			haproxy?.notifyReloaded([file]);
			options.onProxyLoaded?.();
		},
	});

	const dependencies: Dependencies = { config, log, client, secrets, withHiddenReadCheck, haproxy, balancer, times };
	const renderingDeps: RenderingDependencies = {
		environment: { ...visibleVariables(config), ...connectionVariables },
		nowMs: nodeClock.nowMs,
		log,
		compat: config.compat,
		haproxyServers: haproxy?.dependency,
		routes: balancer?.functions,
		dry: (config.dry || config.parseOnly) && !config.compat,
		isolatesPartials: balancer !== undefined && !isPassive(config),
	};
	// A unit is a standalone template, or a group of templates whose files are written together.
	const loaded = await loadUnits(config, renderingDeps, { strict: options.strict, reloads: reloadsTemplates(config) });

	const unitDependencies = createUnitDependencies(dependencies, variablesFor, options.print);
	const templates = loaded.units.map((unit) => {
		const template = createRunnerTemplate(balancer?.withPartialCheck(unit) ?? unit, unitDependencies);
		return times?.withTiming(template, describeDestination(unit)) ?? template;
	});

	const program = createSupervisor(config.exec, {
		variablesFor,
		log,
		explainsExit: !config.once && !config.compat,
		onLateFailure: async (error) => session?.runner.execFailed(error),
	});

	const runnerParts = createRunnerAndWatches(dependencies, loaded.units, templates, program, options);
	const prepared: PreparedSession = { ...dependencies, ...loaded, ...runnerParts, renderingDeps, program };
	session = prepared;

	return {
		run: () => run(prepared),
		status: () => buildStatus(prepared),
		isSupervising: program.started,
		forward: program.signal,
		leaveDns: async () => balancer?.leaveDns(),
		async stop() {
			prepared.runner.stop();
			await Promise.all([program.stop(), prepared.watches.close()]);
		},
	};
}

/**
 * Creates the description of this program that is announced to the agent, which shows it in the web UI. `getSession`
 * returns undefined while the session is still being prepared.
 */
function createAnnouncedTool(
	config: RuntimeConfig,
	activity: Activity,
	times: ChangeTimes | undefined,
	getSession: () => PreparedSession | undefined,
): AnnouncedTool {
	// The announced state can be checked less often while the program is idle. Only the balancer reports when it is
	// active, so this works only if there are no other templates.
	const isOnlyBalancer = config.routes?.byName === false && config.templates.length === 1;

	return {
		...(isOnlyBalancer && { activity }),
		name: "disco-template",
		// Imported lazily, because most runs do not need the version and start faster without it.
		version: async () => (await import("../../lib/version.ts")).version,
		state() {
			const session = getSession();
			if (session === undefined) return { Ready: false, Summary: "starting", Files: [] };

			const includesDiffs = config.announce === "changes";
			const state = announcedState(buildStatus(session), announcedReports(session), includesDiffs);
			return times === undefined ? state : { ...state, Changes: times.log.changes };
		},
	};
}

/** Returns the environment of a child process. `connectionVariables` let the child connect to the agent and Vault. */
function buildChildVariables(
	config: RuntimeConfig,
	connectionVariables: Readonly<Record<string, string>>,
	filter: EnvironmentFilter,
): Readonly<Record<string, string>> {
	const variables = Object.entries(visibleVariables(config) as Record<string, string>);
	const added = Object.entries(connectionVariables);
	return Object.fromEntries(childEnvironment({ variables, added, filter, globs: "shell" }));
}

/** Returns the environment variables that templates and child processes are allowed to see. */
function visibleVariables({ routes }: RuntimeConfig): NodeJS.ProcessEnv {
	return routes === undefined
		? process.env
		: withoutBalancerSecrets(routes.acme?.dnsProvider ?? routes.dnsRecords?.provider, process.env);
}

/**
 * Returns whether the program announces itself to the agent. Only long-running programs do. With -compat, the agent
 * must receive exactly the requests that consul-template would send.
 */
function isAnnounced({ announce, compat, once, dry, parseOnly }: RuntimeConfig): boolean {
	return announce !== "off" && !compat && !once && !dry && !parseOnly;
}

function createHaproxyDriver(
	{ config, client, withHiddenReadCheck, log, times }: Omit<Dependencies, "haproxy" | "balancer" | "secrets">,
	variablesFor: VariablesFor,
): Haproxy | undefined {
	// A `routes` block needs the driver even without `haproxy` blocks, because the driver decides whether a new file
	// requires a reload.
	if (config.haproxy.length === 0 && config.routes === undefined) return undefined;

	return createHaproxy(config.haproxy, {
		client: withHiddenReadCheck(client),
		clock: nodeClock,
		random: nodeRandom,
		log,
		waitMs: config.blockQueryWaitMs,
		passive: config.dry || config.noCommands,
		once: config.once,
		...(times === undefined ? {} : { onApplied: (change) => times.recordApplied(change) }),
		async reload({ reload, reloadTimeoutMs }) {
			if (reload === undefined) return;
			await runCommand(reload, { environment: variablesFor(passAllVariables), timeoutMs: reloadTimeoutMs });
		},
	});
}

/** Returns whether a balancer only reads routes, without running a proxy. */
function isPassive({ dry, parseOnly, exec }: RuntimeConfig): boolean {
	return dry || parseOnly || exec === undefined;
}

async function createBalancer(
	config: RuntimeConfig,
	variablesFor: VariablesFor,
	deps: Pick<BalancerDependencies, "client" | "activity" | "log" | "onPartialsChanged" | "onLoaded">,
): Promise<Balancer | undefined> {
	if (config.routes === undefined) return undefined;

	const { Balancer } = await import("../balancer/main.ts");
	return new Balancer(config.routes, {
		...deps,
		clock: nodeClock,
		random: nodeRandom,
		waitMs: config.blockQueryWaitMs,
		passive: isPassive(config),
		environment: variablesFor(config.exec?.environment ?? passAllVariables),
	});
}

/** Returns whether a template is reloaded when its source changes. */
function reloadsTemplates({ watchTemplates, once, parseOnly }: RuntimeConfig): boolean {
	return watchTemplates && !once && !parseOnly;
}

function createUnitDependencies(
	{ config, log, client, haproxy }: Dependencies,
	variablesFor: VariablesFor,
	print: SessionOptions["print"],
): UnitDependencies {
	// With `-parse-only`, nothing is written or printed.
	const onlyParses = config.parseOnly && !config.dry && !config.compat;
	const printToStdout = (text: string) => {
		if (!onlyParses) process.stdout.write(text);
	};

	return {
		log,
		variablesFor,
		dry: config.dry || onlyParses,
		diff: config.diff,
		showsSecrets: config.showSecrets,
		marksPending: !config.compat,
		warnsAboutReadableSecrets: !config.compat,
		noCommands: config.noCommands,
		print: print ?? printToStdout,
		leftovers: createLeftovers((path) =>
			log.info(`removed ${path}, a temporary file left behind by a killed disco-template process`),
		),
		snapshot: (used, valueFor) => keySnapshot(client, log, used, valueFor),
		haproxy,
	};
}

/**
 * Creates the runner and its two data sources: the watches, and deduplication (`sharing`), which receives data from
 * other programs with the same templates.
 */
function createRunnerAndWatches(
	deps: Dependencies,
	units: readonly Unit[],
	templates: readonly RunnerTemplate[],
	program: Supervisor,
	options: SessionOptions,
): Pick<PreparedSession, "health" | "watches" | "sharing" | "runner"> {
	const { config, log, haproxy, balancer } = deps;

	const health = createWatchHealth(nodeClock.nowMs);
	// The watches and the runner refer to each other, but the watches do not call the runner until it exists.
	const watches = createSessionWatches(deps, health, options, certificateDestinations(units), () => runner);
	const sharing = createSessionSharing(deps, templates, () => runner);

	let hasNotifiedSystemd = false;
	const runner = createRunner({
		clock: nodeClock,
		templates,
		watches,
		once: config.once,
		parseOnly: config.parseOnly,
		commandFatal: config.compat,
		retriesCommands: config.retriesCommands,
		execMark: createExecMark(config, nodeClock, (message) => log.warn(message)),
		awaitsExec: config.exec?.mode === "command" || config.exec?.mode === "reload-word",
		compat: config.compat,
		onError: (error) => log.error(error.message),
		async onRendered(changed, isSkipped = false) {
			if (!hasNotifiedSystemd)
				notifySystemdReady(visibleVariables(config), ({ message }) => log.warn(`failed to notify systemd: ${message}`));
			hasNotifiedSystemd = true;

			if (config.once) await haproxy?.settled(haproxySyncTimeoutMs);
			if (config.dry) return undefined;
			if (isSkipped) program.skipStart();
			return balancer === undefined ? program.rendered(changed) : balancer.rendered(changed, program);
		},
		onWaiting: (_template, waits) => {
			if (config.compat) return;
			for (const line of formatWaitLines(waits, (id) => reasonFor(id, health, haproxy))) log.warn(line);
		},
		onStale({ name }, stale) {
			if (stale) log.warn(`${name}: its data is older than max_age; applying on_stale`);
			else log.warn(`${name}: its data is up to date again`);
		},
		reloads: reloadsTemplates(config),
		onDebug: (message) => log.debug(`(runner) ${message}`),
		...(sharing === undefined ? {} : { sharing: withoutGroups(sharing, config.templates.length) }),
	});

	return { health, watches, sharing, runner };
}

/** Returns the destinations of the templates that use `pkiCert`. */
function certificateDestinations(units: readonly Unit[]): readonly string[] {
	return units
		.flatMap(({ members }) => members)
		.filter(({ template, config }) => config.forEach === undefined && template.text.includes("pkiCert"))
		.map(({ config }) => config.destination);
}

/** Creates the watches, which log their failures and pass their data to the runner. */
function createSessionWatches(
	{ config, log, client, secrets, withHiddenReadCheck, times }: Dependencies,
	health: WatchHealth,
	options: SessionOptions,
	certificatePaths: readonly string[],
	runner: () => Runner,
): Watches {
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

	const receive = (dependency: Dependency, value: unknown) => {
		const { id } = dependency;
		health.received(id);
		options.onData?.(dependency, value);
		log.trace(`received ${id}`);
		runner().received(id, value);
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

	const warnIfUnknown = joinsReads && config.routes === undefined ? unknownServiceWarner(client, log) : undefined;
	const watches = createWatches({
		clock: nodeClock,
		random: config.compat ? noJitter : nodeRandom,
		async fetch(dependency, query) {
			const fetched = await dependency.fetch({ client: readClient, clock: nodeClock, nomad }, query);
			await warnIfUnknown?.(dependency, query, fetched);
			return fetched;
		},
		joinsKeys: joinsReads,
		waitMs: config.blockQueryWaitMs,
		maxStaleMs: config.maxStaleMs,
		retry: config.consul.retry,
		nomadRetry: config.nomadRetry,
		honourNoRetry: config.compat || config.once,
		firstValueOnly: config.once,
		waitsForPermissions: !config.once || config.timeoutMs !== undefined,
		errOnFailedLookup: config.errOnFailedLookup && config.once,
		onAbsent: ({ id }) => health.absent(id),
		onValue(dependency, value, index) {
			const { id, secret, server } = dependency;
			// Only responses from the agent are timed. `server` is set for other sources, such as Nomad.
			if (server === undefined) times?.received(id, index);
			if (secret !== undefined) secrets.redactor.add(id, value, secret);
			receive(dependency, value);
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

			const wait = formatDuration(Math.round(retryInMs));
			const retryNote = config.compat ? ` (retry attempt ${attempt} after "${wait}")` : `; retrying in ${wait}`;
			const firstLevel = error.code === "READ_DENIED" ? "error" : "warn";
			const level = config.compat || denials.shouldLog(id, error) ? firstLevel : "debug";
			log[level](`${config.compat ? "(view) " : ""}${id}: ${error.message}${retryNote}`);
		},
		onFailed: (dependency, error) => runner().watchFailed(dependency, error),
	});

	return withSecrets(watches, secrets, createSecretListener, certificatePaths);
}

/** Returns a client that combines concurrent reads of keys and services into fewer requests. */
function withJoinedReads(client: Client): Client {
	return {
		...client,
		kv: { ...client.kv, get: joinKeyReads(client, nodeClock) },
		health: { ...client.health, service: joinServiceReads(client, nodeClock) },
	};
}

function createSessionSharing(
	{ config, log, client }: Dependencies,
	templates: readonly RunnerTemplate[],
	runner: () => Runner,
): Sharing | undefined {
	if (config.dedup === undefined) return undefined;

	return createSharing({
		client,
		clock: nodeClock,
		config: config.dedup,
		templates: config.templates,
		contents: config.templates.map((_, position) => templates[position]?.template.text ?? ""),
		waitMs: config.blockQueryWaitMs,
		log,
		onData(data) {
			for (const [id, value] of data) runner().received(id, value);
		},
		onLeadershipChange: () => runner().refresh(),
	});
}

/**
 * Excludes groups from deduplication, so that each program queries their data itself. In the runner's list, groups come
 * after the `templateCount` standalone templates.
 */
function withoutGroups(sharing: Sharing, templateCount: number): Pick<Sharing, "isLeader" | "publish"> {
	return {
		isLeader: (position) => position >= templateCount || sharing.isLeader(position),
		publish(position, data) {
			if (position < templateCount) sharing.publish(position, data);
		},
	};
}

/** Starts everything, waits until the session is over, and returns the exit status. */
async function run(session: PreparedSession): Promise<number> {
	const { config, log, client, haproxy, sharing, runner, program, units } = session;
	log.debug(`(runner) ${units.length} templates, agent ${client.address}`);
	if (units.length === 0 && config.exec === undefined && config.haproxy.length === 0 && !config.compat) {
		log.warn("no template is configured; use -template SOURCE:DESTINATION or -config PATH");
	}

	sharing?.start();
	if (!config.parseOnly) haproxy?.start();
	const expiry = config.timeoutMs === undefined ? undefined : nodeClock.after(config.timeoutMs, () => runner.expire());

	try {
		if (!config.parseOnly) await session.balancer?.prepare();
		if (reloadsTemplates(config)) {
			const { watchSources } = await import("../render/hot-reload.ts");
			const load = (template: TemplateConfig) => loadTemplate(template, session.renderingDeps);
			session.hotReload = watchSources(session.replaceable, load, () => runner.notifyReloaded(), log);
		}

		const runnerExit = runner.run().then((end) => resolveExitStatus(end, session));
		const balancerExit = config.parseOnly ? undefined : session.balancer?.run().then(() => 0);
		const exits = [runnerExit, program.ended];
		if (balancerExit !== undefined) exits.push(balancerExit);
		const code = await Promise.race(exits);

		runner.stop();
		await runnerExit.catch(() => undefined);
		return code;
	} catch (error) {
		log.error(errorMessage(error));
		runner.stop();
		return exitCodes.failed;
	} finally {
		expiry?.cancel();
		await Promise.all([
			program.stop(),
			sharing?.close(),
			session.hotReload?.close(),
			haproxy?.close(),
			session.balancer?.close(),
		]);
		client.close();
	}
}

/** Logs why the runner stopped, and returns the exit status. If there is a supervised program, waits for it to exit. */
async function resolveExitStatus(
	end: RunnerEnd,
	{ config, log, runner, program, health, haproxy }: PreparedSession,
): Promise<number> {
	if (end.kind === "expired") {
		const waits = runner.report().flatMap((report) => report.waits);
		for (const line of formatWaitLines(waits, (id) => reasonFor(id, health, haproxy))) log.error(line);
		log.error(`gave up after ${formatDuration(config.timeoutMs ?? 0)} (-timeout) because data is missing`);
		return exitCodes.expired;
	}

	if (end.kind === "failed") {
		if (!end.reported) log.error(end.error.message);
		return exitCodes.failed;
	}

	if (config.diff && runner.report().some(({ counts }) => counts.rendered > 0)) return exitCodes.changes;
	return end.kind === "done" && program.started() ? program.ended : 0;
}

/**
 * Returns the templates' reports for the agent. The cause of a change is redacted, because a dependency's ID may be
 * derived from a secret.
 */
function announcedReports({ runner, secrets }: PreparedSession) {
	return runner.report().map((report) => ({ ...report, cause: report.cause && secrets.redactor.redact(report.cause) }));
}

function buildStatus({ client, secrets, haproxy, balancer, health, runner, units, watches }: PreparedSession): Status {
	const reports = runner.report();
	const blocks = haproxy?.status();
	const routes = balancer?.status();
	const expiries = secrets.expiries();

	const status: Status = {
		Ready: reports.every(({ state }) => state === "rendered") && isApplied(blocks ?? []) && routes?.Ready !== false,
		Agent: client.address,
		Watches: watches.size(),
		WatchRestarts: health.restarts(),
		Failing: health.listFailing(watches.has),
		Templates: reports.map((report, position) =>
			templateStatus(report, describeDestination(units[position] as Unit), (id) => reasonFor(id, health, haproxy)),
		),
		...(blocks === undefined ? {} : { Haproxy: blocks }),
		...(expiries.length === 0 ? {} : { Expiries: expiries }),
		Balancer: routes,
	};

	return redactedStatus(status, (text) => secrets.redactor.redact(text));
}

function describeDestination({ group, members }: Unit): string {
	return group === undefined ? (members[0]?.config.destination ?? "") : `group "${group}"`;
}

function formatWaitLines(waits: readonly Waiting[], getReason: (id: string) => Reason): readonly string[] {
	return waits.map(({ dependency: { id }, at }) => `${at} waits for ${id}: ${getReason(id).text}`);
}

/**
 * Returns the reason why the data of a dependency is missing. The HAProxy driver is checked first, because it is the
 * source of server lines and knows why they are missing.
 */
function reasonFor(id: string, health: WatchHealth, haproxy: Haproxy | undefined): Reason {
	const text = haproxy?.waitsFor(id);
	return text === undefined ? health.reasonFor(id) : { code: "asked", text };
}
