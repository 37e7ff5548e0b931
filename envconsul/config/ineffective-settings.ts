import type { Config } from "./config.ts";
import type { Layer } from "./config-schema.ts";

/**
 * Yields a warning for each setting that has no effect in combination with the others. `layer` holds the settings as
 * the user wrote them, and `config` is the result with the defaults filled in.
 */
export function* findIneffectiveSettings(layer: Layer, config: Config): Iterable<string> {
	const { command, onChange, file } = config;

	if (layer.prefix?.some(({ path }) => path === undefined)) yield "a prefix block has no effect without a path";
	if (layer.service?.some(({ query }) => query === undefined)) yield "a service block has no effect without a query";
	if (layer.exec?.timeout && onChange.kind !== "exec")
		yield "exec.timeout has no effect without -on-change exec=COMMAND";
	if (config.cachesSecrets && config.cachePath === undefined) yield "-cache-secrets has no effect without -cache";

	if (config.killSignal !== undefined && config.killSignal === config.reloadSignal) {
		yield `kill_signal has no effect, because reload_signal is also ${config.killSignal}`;
	}
	if (file?.path === "-" && command !== undefined) {
		yield "-format without -file prints the variables once, so the command is not restarted after changes";
	}

	// Users often try out a daemon's configuration with -once, so do not warn about the settings for handling changes.
	if (!config.once) yield* findIneffectiveChangeSettings(layer, config);
}

/** Yields a warning for each ineffective setting among those that control what happens when a variable changes. */
function* findIneffectiveChangeSettings(layer: Layer, config: Config): Iterable<string> {
	const { command, onChange, rolling, file } = config;

	if (rolling !== undefined && command === undefined && onChange.kind !== "exec") {
		yield "-restart-lock and -ready have no effect without a command or -on-change exec=COMMAND";
	}
	if (rolling !== undefined && rolling.ready === undefined) {
		if (layer.restart?.ready_timeout !== undefined) yield "-ready-timeout has no effect without -ready";
		if (layer.restart?.abort_after !== undefined && onChange.kind !== "exec")
			yield "-abort-after has no effect without -ready";
	}

	const hasSplay = Boolean(layer.exec?.splay ?? layer.splay);
	const restartsCommand = command !== undefined && onChange.kind === "restart";
	if (hasSplay && !restartsCommand) {
		yield "-exec-splay has no effect because no command is restarted on changes; use -restart-lock to apply changes on one machine at a time";
	}
	if (onChange.kind === "signal" && file === undefined) {
		yield "-on-change signal cannot change the variables of a running command; add -file, and let the command read that file";
	}
}
