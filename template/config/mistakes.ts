/** Finds settings that are valid individually, but damage a file or have no effect when combined. */
import { existsSync, realpathSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { groupBy } from "../../lib/collections/group-by.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { ConfigLayer, TemplateLayer } from "./layer.ts";
import type { RuntimeConfig, TemplateConfig } from "./types.ts";

/** Common file modes as they look if the leading zero is forgotten. HCL and JSON then read them as decimal numbers. */
const decimalModes: ReadonlySet<number> = new Set([
	400, 440, 444, 500, 550, 555, 600, 640, 644, 660, 664, 666, 700, 750, 755, 770, 775, 777,
]);

/** Rejects a template that would overwrite itself. Error: `CONFIG_VALUE_INVALID`. */
export function rejectOverwrittenSource(config: RuntimeConfig): void {
	for (const { source, destination } of allTemplates(config)) {
		if (!source || canonicalPath(source) !== canonicalPath(destination)) continue;
		throw new DiscoError(
			"CONFIG_VALUE_INVALID",
			`template ${source}: the destination is the same file, so rendering would overwrite the template; choose another destination`,
		);
	}
}

/** Returns a warning for each mistake. */
export function findMistakes(layer: ConfigLayer, config: RuntimeConfig): readonly string[] {
	const templateLayers = [layer, ...(layer.groups ?? [])].flatMap(({ templates = [] }) => templates);
	return [
		...sharedDestinationWarnings(config),
		...templateLayers.flatMap(templateMistakes),
		...unusedSettingWarnings(layer, config),
	];
}

function allTemplates(config: RuntimeConfig): readonly TemplateConfig[] {
	return [config, ...config.groups].flatMap(({ templates }) => templates);
}

function canonicalPath(path: string): string {
	return existsSync(path) && statSync(path).isFile() ? realpathSync(path) : resolve(path);
}

function* sharedDestinationWarnings(config: RuntimeConfig): Iterable<string> {
	const writers = allTemplates(config).filter(
		({ destination, forEach }) => destination !== "" && forEach === undefined,
	);

	for (const [path, templates] of groupBy(writers, ({ destination }) => canonicalPath(destination))) {
		if (templates.length === 1) continue;
		// Several templates can safely write to a device or a pipe, such as /dev/stdout.
		if (existsSync(path) && !statSync(path).isFile()) continue;

		const names = templates.map(({ source }) => source ?? "(dynamic)").join(" and ");
		yield `${names} have the same destination ${path} and overwrite each other; give each template its own destination`;
	}
}

function templateMistakes(template: TemplateLayer): readonly string[] {
	const { mode = 0, command, exec, user, uid, group, gid } = template;
	const mistakes: string[] = [];

	if (decimalModes.has(mode))
		mistakes.push(`perms = ${mode} is decimal and means mode 0${mode.toString(8)}; use "0${mode}"`);
	if (command && exec?.command) mistakes.push("command has no effect, because exec.command replaces it");
	if (user && uid !== undefined) mistakes.push("uid has no effect, because user replaces it");
	if (group && gid !== undefined) mistakes.push("gid has no effect, because group replaces it");
	const hasActionThatCanFail = Boolean(command || exec?.command || template.verify);
	if (template.onFail && !hasActionThatCanFail) mistakes.push("on_fail needs a command or verify");

	return mistakes.map((mistake) => `template for ${template.destination ?? "no file"}: ${mistake}`);
}

function* unusedSettingWarnings({ exec, logFile }: ConfigLayer, config: RuntimeConfig): Iterable<string> {
	if (exec !== undefined && exec.command === undefined && exec.enabled !== false) {
		yield "the exec block and the -exec-* options have no effect without -exec or exec.command";
	}

	if (config.exec?.mode === "supervise" && exec?.timeoutMs && !config.once) {
		yield 'exec.timeout has no effect on a supervised program; for a command that exits, set exec.mode = "command"';
	}
	const hasKillSettings = exec?.killSignal !== undefined || exec?.killTimeoutMs !== undefined;
	if (config.exec?.mode === "command" && hasKillSettings) {
		yield "exec.kill_signal and exec.kill_timeout have no effect on a command; use exec.timeout to limit it";
	}

	if (logFile !== undefined && logFile.path === undefined) {
		yield "the settings for log rotation have no effect without -log-file or log_file.path";
	}
	if (config.killSignal !== undefined && config.killSignal === config.reloadSignal) {
		yield `reload_signal has no effect, because kill_signal is also ${config.killSignal}`;
	}
}
