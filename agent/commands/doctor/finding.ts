/** A fault: its stable code, a description, and the safe next step. */
export interface Finding {
	readonly code: string;
	/** `critical`: clients notice it, or data is in danger. `warning`: it may become critical, or something is useless. */
	readonly severity: "critical" | "warning";
	readonly text: string;
	/** May have several lines. */
	readonly advice: string;
	/** The name of the service, if the finding is about one of its instances. */
	readonly service?: string;
}

export function critical(code: string, text: string, advice: string): Finding {
	return { code, severity: "critical", text, advice };
}

export function warning(code: string, text: string, advice: string): Finding {
	return { code, severity: "warning", text, advice };
}

/** Says how a server joins, for advice to add one. */
export const joinHint =
	"disco cluster token create server prints the line; in an open cluster, use -server -retry-join";
