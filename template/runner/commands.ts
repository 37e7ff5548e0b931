import { DiscoError } from "../../lib/errors.ts";
import type { TemplateState } from "./template-state.ts";

interface CommandOptions {
	/** Nothing is tried again. */
	readonly once: boolean;
	/** Called with each error. */
	readonly report: (error: DiscoError) => void;
}

/** Runs the commands of templates, equal commands only once. Returns the templates whose new files have stayed. */
export async function runCommands(
	due: readonly TemplateState[],
	options: CommandOptions,
): Promise<readonly TemplateState[]> {
	const results = new Map<string | undefined, DiscoError | undefined>();
	for (const { spec } of due) {
		if (spec.commandKey === undefined || results.has(spec.commandKey)) continue;
		results.set(spec.commandKey, await attempt(spec.runCommand, options));
	}

	const kept: TemplateState[] = [];
	for (const state of due) {
		if (await conclude(state, results.get(state.spec.commandKey), options)) kept.push(state);
	}
	return kept;
}

/** Verifies a file after its command. After a failure, rolls it back or schedules a retry. Returns whether the file has stayed. */
async function conclude(
	state: TemplateState,
	commandError: DiscoError | undefined,
	options: CommandOptions,
): Promise<boolean> {
	const { verify, rollBack, settled } = state.spec;
	const { commandRetry } = state;

	const error = commandError ?? (verify && (await attempt(verify, options)));
	if (error === undefined) {
		await settled?.();
		commandRetry.reset();
		state.applied();
		return true;
	}

	if (rollBack !== undefined && state.canRollBack) {
		const rollbackError = await attempt(rollBack, options);
		commandRetry.reset();
		state.rolledBack(error);

		if (options.once) state.giveUp(error);
		else if (commandError !== undefined) state.retryText(error, rollbackError === undefined);
		return false;
	}

	// A command that has succeeded is not repeated just because `verify` fails.
	const isFinal = options.once || commandError === undefined;
	commandRetry.failed(error, isFinal ? 1 : undefined);
	state.commandFailed();
	return true;
}

async function attempt(action: () => Promise<void>, { report }: CommandOptions): Promise<DiscoError | undefined> {
	try {
		await action();
		return undefined;
	} catch (thrown) {
		const error = asDiscoError(thrown);
		report(error);
		return error;
	}
}

/** Returns an error of a template; errors that are not ours get the code `TEMPLATE_FAILED`. */
export function asDiscoError(thrown: unknown): DiscoError {
	if (thrown instanceof DiscoError) return thrown;
	return new DiscoError("TEMPLATE_FAILED", thrown instanceof Error ? thrown.message : String(thrown), {
		cause: thrown,
	});
}
