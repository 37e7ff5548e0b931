import { hostname } from "node:os";
import {
	agentFlags,
	configPaths,
	loadAgentConfig,
	loadAgentConfigInWorker,
	type RuntimeConfig,
} from "../../agent/config/index.ts";
import { banner, catchSignals, type RunningAgent, runUntilStopped, startAgent } from "../../agent/runtime/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { createLogger, type Logger } from "../../lib/log/index.ts";
import { openSyslog } from "../../lib/log/syslog.ts";
import { nodeClock, notifySystemdReady } from "../../lib/node/index.ts";
import { outputWidth } from "../../lib/terminal/wrap.ts";
import { edgeQuietVariable } from "../../protocol/edge-start.ts";
import { type Command, type CommandIo, helpText } from "../command.ts";
import { watchConfig } from "./agent/config-watch.ts";
import { openLogFile } from "./agent/log-file.ts";

const about = `Run an agent until it receives SIGINT or SIGTERM. Options override configuration files, and -hcl overrides both.`;
const examples = [
	"disco agent -dev",
	"disco agent -server -bootstrap -data-dir /var/lib/disco",
	"disco agent -config-dir /etc/disco",
];

const common: readonly (keyof typeof agentFlags)[] = [
	"dev",
	"server",
	"bootstrap-expect",
	"retry-join",
	"data-dir",
	"config-dir",
	"node",
	"bind",
	"client",
	"ui",
];

/** How long the process stays alive after a failed start, so that the error can be printed. */
const exitDelayMs = 100;

/** Runs an agent until it receives a signal or leaves the cluster. */
export const agent: Command = {
	flags: agentFlags,
	run: (args, io, path) => runAgent(args, io, path),
};

/** Runs an agent as `disco agent` does. `onReady` is called once the agent is serving requests. */
export async function runAgent(
	args: readonly string[],
	io: CommandIo,
	path: string,
	onReady: (running: RunningAgent) => Promise<void> = async () => {},
): Promise<number> {
	const host = { hostName: hostname(), env: io.env };
	const configWatcher = watchConfig(configPaths(args, io.env));
	const config = loadAgentConfig(args, host);
	// There is no configuration if the arguments ask for help.
	if (config === undefined) {
		io.stdout(helpText(`${path} [options]`, { about, examples, flags: agentFlags, common }, outputWidth(io)));
		return 0;
	}

	const logFile =
		config.log.file === undefined
			? undefined
			: openLogFile(config.log.file, {
					clock: nodeClock,
					compat: config.compat,
					onProblem: (text) => io.stderr(`${text}\n`),
				});
	const syslog =
		config.log.syslogFacility === undefined
			? undefined
			: openSyslog(config.log.syslogFacility, (text) => io.stderr(`${text}\n`));
	const logger = createAgentLogger(config, (line) => {
		io.stdout(line);
		logFile?.write(line);
		syslog?.write(line);
	});

	// Prints text that is not a log line. It is skipped with JSON logs, because standard output must then contain only
	// JSON, and when disco-edge asks for quiet output.
	const printPlain = (text: string) => {
		if (config.log.format === "text" && !io.env[edgeQuietVariable]) io.stdout(text);
	};

	const signals = catchSignals();
	const running = await startAgent(config, {
		logger,
		reloadConfig: async () => (await loadAgentConfigInWorker(args, host, configWatcher.bytes())) ?? config,
		stopping: signals.first.then(() => undefined),
		writeMetrics: (text) => io.stderr(text),
		onIdentity: (nodeId) => printPlain(banner(config, nodeId)),
	}).catch((error: unknown) => {
		if (errorCode(error) === "LOG_CLOSED") return undefined;
		// After a failed start, open handles can keep the process alive, so that its supervisor would not notice the
		// failure. Force an exit.
		setTimeout(() => process.exit(), exitDelayMs);
		throw error;
	});

	// `LOG_CLOSED` means that a signal interrupted the startup while the replicated log was waiting for etcd.
	if (running === undefined) {
		const isCleanStop = (await signals.first) === "SIGTERM" && !config.compat;
		return isCleanStop ? 0 : 1;
	}

	try {
		await onReady(running);
	} catch (error) {
		await running.close();
		throw error;
	}
	notifySystemdReady(io.env, ({ message }) => {
		logger.warn("failed to notify systemd that the agent is ready", { error: message });
	});

	if (config.autoReload) {
		configWatcher.start(() => {
			running.reload().catch((error: unknown) => {
				logger.error("the new configuration is invalid; the agent keeps the old one", { error: errorMessage(error) });
			});
		});
	}

	const exitCode = await runUntilStopped(running, config, logger, signals);
	configWatcher.stop();
	logFile?.close();
	syslog?.close();
	// Shutdown has a time limit, so some work may still be pending. Exit explicitly, so that it cannot keep the process
	// alive.
	process.exit(exitCode);
}

function createAgentLogger(config: RuntimeConfig, write: (line: string) => void): Logger {
	return createLogger({
		level: config.log.level,
		moduleLevels: config.log.moduleLevels,
		format: config.log.format,
		clock: nodeClock,
		module: "agent",
		write,
	});
}
