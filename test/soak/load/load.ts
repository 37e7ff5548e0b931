/** Programs that use the agents during the whole run. */
export interface Load {
	readonly name: string;
	/** The number of results that the load has received. A load without results has checked nothing. */
	readonly resultCount: number;
	/** Resolves when nothing is in progress. */
	stop(): Promise<void>;
	/** Returns the problems found after `stop`. They may take a moment to clear. */
	wrong(): Promise<readonly string[]>;
	/** Stops whatever `stop` leaves running. */
	close?(): Promise<void>;
	/** Returns figures for the report. */
	toString(): string;
}
