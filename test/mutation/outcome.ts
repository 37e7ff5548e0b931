// Judges StrykerJS's report on one file.

interface Position {
	readonly line: number;
	readonly column: number;
}

export interface FileReport {
	readonly source: string;
	readonly mutants: readonly {
		readonly status: string;
		readonly mutatorName: string;
		readonly replacement: string;
		readonly location: { readonly start: Position; readonly end: Position };
	}[];
}

export interface Outcome {
	readonly killed: number;
	readonly total: number;
	/** A line for each surviving mutant that has no reason. */
	readonly survivors: readonly string[];
	/** Why the file fails. It passes if this is empty. */
	readonly problems: readonly string[];
}

const scoreMin = 0.85;
const conditionMutators = new Set(["ConditionalExpression", "LogicalOperator", "EqualityOperator", "BooleanLiteral"]);

/**
 * A mutant that no test executes counts as a survivor, and so does one with a reason. A mutant that keeps the tests
 * from loading or from ending counts as killed.
 */
export function judge({ source, mutants }: FileReport, reasons: Readonly<Record<string, string>>): Outcome {
	const counted = mutants.filter(({ status }) => status !== "Ignored");
	const surviving = counted
		.filter(({ status }) => !["Killed", "Timeout", "RuntimeError"].includes(status))
		.map((mutant) => ({ ...mutant, code: codeAt(source, mutant.location) }));
	const unexplained = surviving.filter(({ code }) => !Object.hasOwn(reasons, code));
	const [killed, total] = [counted.length - surviving.length, counted.length];

	const problems = [
		...(total > 0 && killed / total >= scoreMin ? [] : [`the score is below ${scoreMin * 100} %`]),
		...unexplained
			.filter(({ mutatorName }) => conditionMutators.has(mutatorName))
			.map(({ code }) => `a mutant of this condition survives without a reason: ${code}`),
		...Object.keys(reasons)
			.filter((code) => !surviving.some((mutant) => mutant.code === code))
			.map((code) => `no mutant needs the reason for: ${code}`),
	];
	const survivors = unexplained.map(
		({ location, status, code, replacement }) =>
			`line ${location.start.line}, ${status}: ${code}  ->  ${shorten(replacement)}`,
	);
	return { killed, total, survivors, problems: [...new Set(problems)] };
}

function codeAt(source: string, { start, end }: FileReport["mutants"][number]["location"]): string {
	const lines = source.split("\n").slice(start.line - 1, end.line);
	const lengthAfter = (lines.at(-1)?.length ?? 0) - (end.column - 1);
	const text = lines.join("\n");
	return shorten(text.slice(start.column - 1, text.length - lengthAfter));
}

const shorten = (code: string) => code.replaceAll(/\s+/g, " ").slice(0, 100).trim();
