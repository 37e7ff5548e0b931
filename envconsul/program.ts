import { rmSync, writeFileSync, writeSync } from "node:fs";
import { type ClientOptions, clientOptionsFromEnvironment, createClient, withToolAccess } from "../client/index.ts";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { createLogger, type Logger } from "../lib/log/index.ts";
import { openSyslog } from "../lib/log/syslog.ts";
import { nodeClock } from "../lib/node/clock.ts";
import { destinationProblem, ownDestinations, releaseDestinations } from "../lib/node/own-destinations.ts";
import { parseBool } from "../lib/options/flags.ts";
import { forwardedSignals } from "../lib/process/forwarded-signals.ts";
import { zombieWarning } from "../lib/process/process-one.ts";
import { onSignal } from "../lib/process/terminal-signals.ts";
import { followWorkingDirectory } from "../lib/process/working-directory.ts";
import { ProcessSecrets } from "../lib/secrets/process-secrets.ts";
import { oneLine } from "../lib/text/index.ts";
import { limitMessage } from "../lib/text/limit-message.ts";
import {
	announceExit,
	announceRefusedStart,
	describeCause,
	describeRefusedReload,
	mayAvoidDefaultAgent,
} from "../protocol/tools/refusals.ts";
import { type CommandLine, parseCommandLine, usage } from "./config/command-line.ts";
import { buildClientOptions, buildConfig, type Config, mergeLayers } from "./config/config.ts";
import { findIneffectiveSettings } from "./config/ineffective-settings.ts";
import { exitCode, exitCodeForError } from "./exit-code.ts";
import { replaceProcess, requireExecve } from "./process/replace.ts";
import { announcedState } from "./report/announcement.ts";
import { type Runner, startRunner } from "./runner/runner.ts";
import { nodeSystem } from "./runner/system.ts";
import { readInheritedVariables } from "./variables/inherited-variables.ts";

/** Runs disco-env with the given arguments and returns the exit code. */
export async function runProgram(args: readonly string[]): Promise<number> {
	try {
		const compatByDefault = parseBool(process.env["DISCO_COMPAT"] ?? "") ?? false;
		const commandLine = await readCommandLine(args, compatByDefault);
		if (commandLine.action === "help") {
			process.stdout.write(usage());
			return 0;
		}

		if (commandLine.action === "version") {
			const { version } = await import("../lib/version.ts");
			process.stdout.write(`disco-env ${version}\n`);
			return 0;
		}

		if (commandLine.replaces) requireExecve();
		return await runUntilExit(commandLine);
	} catch (error) {
		printError(errorMessage(error));
		return exitCodeForError(error);
	}
}

async function readCommandLine(args: readonly string[], compatByDefault: boolean): Promise<CommandLine> {
	try {
		return parseCommandLine(args, compatByDefault);
	} catch (error) {
		if (!mayAvoidDefaultAgent(args)) await reportInvalidConfig(parseCommandLine([], compatByDefault), error);
		throw error;
	}
}

async function runUntilExit(commandLine: CommandLine): Promise<number> {
	const { config, warnings } = await readConfig(commandLine).catch(async (error: unknown) => {
		await reportInvalidConfig(commandLine, error);
		throw error;
	});

	const syslog = config.syslog && openSyslog(config.syslog.facility, printError, config.syslog.name);
	const baseLogger = createLogger({
		level: config.logLevel,
		format: config.logFormat,
		clock: nodeClock,
		write(line) {
			process.stderr.write(line);
			syslog?.write(line);
		},
		module: "disco-env",
	});

	const random = { next: Math.random };
	const secrets = new ProcessSecrets(config.secrets, {
		clock: nodeClock,
		random,
		log: baseLogger,
		variables: process.env,
	});
	// This logger redacts the values of secrets.
	const logger = secrets.log;

	for (const warning of warnings) logger.warn(warning);
	// Still being process 1 means that the shell that reaps zombies could not be started.
	if (process.pid === 1 && !commandLine.replaces) logger.warn(zombieWarning);

	await ownFile(config);
	const removePidFile = writePidFile(config.pidFile);
	let stopMetrics = async () => {};
	try {
		const runner = startRunner(config, {
			inheritedVariables: readInheritedVariables(),
			path: process.env["PATH"],
			clock: nodeClock,
			random,
			system: commandLine.replaces ? { ...nodeSystem, startChild: replaceProcess } : nodeSystem,
			secrets,
			logger,
			print: (bytes) => writeSync(1, bytes),
			fileProblem: destinationProblem,
			onError(message) {
				const redacted = secrets.redactor.redact(message);
				printError(redacted);
				syslog?.write(`${new Date().toISOString()} [ERROR] ${redacted.replaceAll("\n", " ")}\n`);
			},
		});

		let { origin } = config;
		listenToSignals(runner, config, async () => {
			try {
				followWorkingDirectory();
				const next = await readConfig(commandLine);
				await ownFile(next.config);
				for (const warning of next.warnings) logger.warn(warning);
				runner.reload(next.config);
				({ origin } = next.config);
			} catch (error) {
				// An invalid configuration file must not stop the running child.
				logger.error(`configuration not reloaded: ${errorMessage(error)}`);
				if (origin !== undefined) origin.refusal = describeRefusedReload(error);
			}
		});
		preventOrphanedChild(runner, config.compat);

		stopMetrics = await startMetrics(config, runner, logger);
		const code = await runner.finished;
		if (runner.failure !== undefined) await reportFailure(config, runner.failure);
		return code;
	} catch (error) {
		await reportFailure(config, describeCause(error));
		throw error;
	} finally {
		await stopMetrics();
		await secrets.close();
		removePidFile();
	}
}

/**
 * Starts serving and pushing metrics, if the configuration or the environment enables them. Returns a function that
 * stops both.
 */
async function startMetrics(config: Config, runner: Runner, logger: Logger): Promise<() => Promise<void>> {
	const isPushing = (process.env["DISCO_TELEMETRY"] ?? "") !== "";
	if (config.http === undefined && !isPushing) return async () => {};

	const [{ startStatusServer }, { envMetricFamilies }, { startTelemetry }] = await Promise.all([
		import("./report/status-server.ts"),
		import("./report/metrics.ts"),
		import("../protocol/telemetry/start.ts"),
	]);

	const closeServer =
		config.http === undefined ? () => {} : await startStatusServer(config.http, () => runner.status(), logger);
	const stopTelemetry = await startTelemetry(process.env, {
		name: "disco-env",
		load: async () => () => envMetricFamilies(runner.status()),
		clock: nodeClock,
		logger,
	});

	return async () => {
		closeServer();
		await stopTelemetry();
	};
}

/** Reads the configuration. The file parser is loaded only if there are configuration files. */
async function readConfig(commandLine: CommandLine): Promise<{ config: Config; warnings: readonly string[] }> {
	const warnings = [...commandLine.warnings];
	const files =
		commandLine.configPaths.length === 0
			? []
			: (await import("./config/config-files.ts")).readConfigFiles(commandLine.configPaths, warnings);

	const layer = mergeLayers([...files, commandLine.layer]);
	const config = buildConfig(layer, {
		environment: process.env,
		client: readClientOptions(),
		once: commandLine.once,
		compat: commandLine.compat,
	});
	if (commandLine.replaces && config.command === undefined)
		throw new DiscoError("CONFIG_COMMAND_MISSING", "-replace needs a command; to only write the variables, use -once");
	if (commandLine.replaces && config.http !== undefined)
		warnings.push("-http has no effect with -replace, because disco-env ends when the command starts");
	if (config.compat) return { config, warnings: [] };

	// Add the user's token to the client options only. It is not put in the environment, so the child never sees it.
	const client = withToolAccess(config.client, process.env);
	return {
		config: { ...config, client, origin: { paths: commandLine.configPaths } },
		warnings: [...warnings, ...findIneffectiveSettings(layer, config)],
	};
}

function readClientOptions(variables = process.env) {
	return clientOptionsFromEnvironment(withLegacyToken(variables), { followsTokenFile: true });
}

/** Tells the agent that disco-env exits because of a failure. A crash loop would otherwise go unseen. */
async function reportFailure(config: Config, cause: string): Promise<void> {
	if (config.once || config.compat) return;

	const { Files } = announcedState(config, { has: () => true }, undefined, cause);
	await announceExit("disco-env", cause, { Files }, ({ hasToken }) => openClient(config.client, hasToken));
}

function openClient(options: ClientOptions, hasToken: boolean) {
	const { tokenFile: _, ...tokenless } = options;
	return createClient(hasToken ? options : tokenless);
}

/** Tells the agent that the configuration files cannot be loaded. Only flags and variables then say where it is. */
async function reportInvalidConfig({ once, compat, layer, configPaths }: CommandLine, error: unknown): Promise<void> {
	if (once || compat) return;

	const open = ({ hasToken = true }) => {
		const variables = hasToken ? process.env : { ...process.env, CONSUL_HTTP_TOKEN_FILE: undefined };
		return openClient(withToolAccess(buildClientOptions(layer, readClientOptions(variables)), variables), hasToken);
	};

	const cause = describeCause(error);
	if (errorCode(error) === "TOKEN_FILE_UNREADABLE") await announceExit("disco-env", cause, { Files: [] }, open);
	else await announceRefusedStart({ name: "disco-env", cause, configPaths, destinations: [] }, open);
}

/**
 * Copies `CONSUL_TOKEN`, if it is set, to `CONSUL_HTTP_TOKEN`. envconsul still accepts this older name, and gives it
 * precedence.
 */
function withLegacyToken(env: Readonly<Record<string, string | undefined>>): Record<string, string | undefined> {
	return { ...env, ...(env["CONSUL_TOKEN"] ? { CONSUL_HTTP_TOKEN: env["CONSUL_TOKEN"] } : {}) };
}

function listenToSignals(runner: Runner, config: Config, reload: () => Promise<void>): void {
	const configuredSignals = [config.killSignal, config.reloadSignal].filter((signal) => signal !== undefined);
	for (const signal of new Set([...forwardedSignals(), ...configuredSignals])) {
		try {
			onSignal(signal, () => {
				if (signal === config.killSignal || signal === "SIGTERM") releaseDestinations();
				if (signal === config.reloadSignal) void reload();
				else runner.signal(signal);
			});
		} catch {
			// Programs cannot handle SIGKILL and SIGSTOP, so configuring one of them has no effect.
		}
	}
}

/**
 * Makes this process kill the child whenever it exits (unless it is killed by SIGKILL). Compat mode leaves the child
 * running, as envconsul does. Also makes this process exit on uncaught errors.
 */
function preventOrphanedChild(runner: Runner, compat: boolean): void {
	if (!compat) process.on("exit", () => runner.killChild("disco-env is exiting; see the error above"));

	for (const event of ["uncaughtException", "unhandledRejection"] as const) {
		process.on(event, (error: unknown) => {
			printError(`internal error: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`);
			process.exit(exitCode.general);
		});
	}
}

/** Keeps a second tool away from `-file`, unless it is written only once. Error: `DESTINATION_IN_USE`. */
function ownFile({ file, once }: Config): Promise<void> {
	return ownDestinations(file === undefined || once ? [] : [{ path: file.path }]);
}

/** Writes the PID file, and returns a function that removes it. */
function writePidFile(path: string | undefined): () => void {
	if (path === undefined) return () => {};
	try {
		writeFileSync(path, `${process.pid}\n`, { mode: 0o644 });
	} catch (error) {
		throw new DiscoError("PID_FILE", `pid file ${path} cannot be written: ${errorMessage(error)}`);
	}
	return () => rmSync(path, { force: true });
}

function printError(message: string): void {
	process.stderr.write(`disco-env: ${oneLine(limitMessage(message).replaceAll("\n", " "))}\n`);
}
