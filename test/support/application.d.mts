export interface ApplicationSettings {
	/** The address to listen on (default: all). */
	readonly host?: string;
	/** The default is a free port, and 5000 for the program. */
	readonly port?: number;
	/** The default is `api`. The program also reads SERVICE_5000_NAME. */
	readonly service?: string;
	/** The default is the port, and the host name for the program. */
	readonly instance?: string;
	/**
	 * The default is `1`. These versions are broken as their names say: `crashes`, `deaf` (listens on the next port),
	 * `fails`, `hangs`, `posts-fail`, `posts-hang`, `login-fails` and `login-loops`.
	 */
	readonly version?: string;
	/** A secret that the version `crashes` prints. */
	readonly password?: string;
	/** The time until it listens. */
	readonly startMs?: number;
	/** The time for which it continues to serve, and keeps its streams, after the stop signal. */
	readonly stopMs?: number;
	/** Whether open requests then get up to a second to finish. By default they break. */
	readonly finishesRequests?: boolean;
	/** The time that a response takes. */
	readonly responseMs?: number;
	/** The time after which it closes an idle connection (default: never). */
	readonly keepAliveMs?: number;
	/** Whether it closes each connection after one response. */
	readonly closesConnections?: boolean;
	/** A file that names the version of its data. It converts the data of another version before it listens. */
	readonly dataFile?: string;
	/** The time that the conversion takes. It logs a line twice a second meanwhile. */
	readonly convertMs?: number;
	/** Whether `GET /` redirects to `/login`. */
	readonly hasLogin?: boolean;
	/** A file to which it appends a line for each POST. All instances and the crowd share it. */
	readonly deliveries?: string;
	readonly log?: (line: string) => void;
}

export interface RunningApplication {
	readonly port: number;
	readonly instance: string;
	/** Stops as after SIGTERM, and says goodbye on each stream. */
	stop(): Promise<void>;
	/** Closes the port and all connections without notice. */
	kill(): void;
}

/** Starts the application in this process, and resolves when it listens. */
export function startApplication(settings?: ApplicationSettings): Promise<RunningApplication>;

/** The value for Docker's `--volume`, after which a container can run `node /app.mjs`. */
export const applicationMount: string;
