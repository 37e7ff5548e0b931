import { stripVTControlCharacters } from "node:util";
import { type CommandIo, jsonText } from "../lib/terminal/command-io.ts";
import { showElapsedTime } from "../lib/terminal/progress.ts";
import { oneLine } from "../lib/text/index.ts";
import type { DeploymentResult } from "../protocol/catalog/deployments.ts";
import type { Release } from "./plan/releases.ts";
import { Redactor } from "./redactor.ts";

const detailLengthMax = 500;

export interface ServiceReport {
	readonly Service: string;
	readonly Node: string;
	readonly Action: string;
	readonly Reason?: string;
	readonly Image: string;
	/** The containers at the end of the run, or null if the host could not be queried. */
	readonly Containers: readonly Readonly<Record<"Name" | "Image" | "State", string>>[] | null;
}

/** The result of a run, as `-format json` prints it. */
export interface Report {
	/**
	 * Besides the outcomes of a deployment: `unchanged` if there was nothing to do, `planned` after a dry run, and
	 * `refused` if an error stopped the command before it changed anything.
	 */
	readonly Outcome: DeploymentResult["Outcome"] | "unchanged" | "planned" | "refused";
	readonly Text: string;
	readonly Services: readonly ServiceReport[];
	/** Only for `disco rollback -list`. */
	readonly Releases?: readonly Release[];
}

/**
 * Prints a deployment's progress. With `-format json`, the progress goes to stderr, and stdout gets one JSON document
 * at the end.
 */
export class Output {
	readonly redactor = new Redactor();
	readonly #io: CommandIo;
	readonly #isJson: boolean;
	readonly #lines: string[] = [];
	#progressTimer: { end(): void } | undefined;

	constructor(io: CommandIo, isJson: boolean) {
		this.#io = io;
		this.#isJson = isJson;
	}

	line(text: string): void {
		this.#progressTimer?.end();
		const line = oneLine(text);
		this.#lines.push(line);

		const write = this.#isJson ? this.#io.stderr : this.#io.stdout;
		write(`${line}\n`);
	}

	/**
	 * Prints text from another program. The `|` prefix keeps CI systems from interpreting a line as one of their
	 * commands.
	 */
	details(texts: readonly string[]): void {
		for (const line of texts.flatMap((text) => this.#sanitize(text)))
			this.line(`    | ${line.slice(0, detailLengthMax)}`);
	}

	warn(text: string): void {
		this.line(`Warning: ${this.#sanitize(text).join(" ")}`);
	}

	/** On a terminal, shows the current activity and a running timer until the next line is printed. */
	showWaiting(activity: string): void {
		this.#progressTimer?.end();
		this.#progressTimer = showElapsedTime(oneLine(activity).slice(0, (this.#io.columns || 80) - 10));
	}

	finish(report: Report): void {
		this.line(report.Text);
		this.#printJson(report);
	}

	/** Reports the error of a run that stopped before changing anything. */
	reportRejection(reason: string): void {
		this.#progressTimer?.end();
		const text = this.#sanitize(reason).map(oneLine).join("\n  ");
		this.#io.stderr(`Error: ${text}\n`);
		this.#printJson({ Outcome: "refused", Text: text, Services: [] });
	}

	#printJson(report: Report): void {
		if (this.#isJson) this.#io.stdout(jsonText({ ...report, Log: this.#lines }));
	}

	/** Removes secrets and terminal escape sequences from another program's text, and splits it into lines. */
	#sanitize(text: string): readonly string[] {
		return this.redactor.redact(stripVTControlCharacters(text)).replaceAll("\t", "  ").trimEnd().split(/\r?\n/);
	}
}

export function formatSeconds(durationMs: number): string {
	return `${Number((durationMs / 1_000).toFixed(durationMs < 10_000 ? 1 : 0))} s`;
}
