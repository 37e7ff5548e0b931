/** A way in which the container shop-2 loses its address to another one. The steps are lines for bash. */
export interface LeakEvent {
	readonly name: string;
	readonly label: string;
	readonly step: string;
	readonly undo?: string;
}

const pidOf = (name: string) => `$(docker inspect -f '{{.State.Pid}}' ${name})`;
const crash = `kill -9 ${pidOf("shop-2")}; docker wait shop-2`;
const swap = "docker stop shop-2 && docker start other shop-2";
const edgeHaproxy = "$(docker top disco -o pid,comm | awk '/haproxy/ { print $1 }')";

export const events: readonly LeakEvent[] = [
	{ name: "crash", label: "a crash", step: `${crash} && docker start other` },
	{ name: "kill", label: "`docker kill`", step: "docker kill shop-2 && docker start other" },
	{ name: "stop", label: "`docker stop`", step: swap },
	{
		name: "network",
		label: "leaving a network",
		step: "docker network disconnect bridge shop-2 && docker network connect bridge idle",
		undo: "docker network disconnect bridge idle && docker network connect bridge shop-2",
	},
	{
		name: "frozen-registrator",
		label: "disco's registrator is frozen",
		step: `kill -STOP ${pidOf("disco")}; ${swap}`,
		undo: `kill -CONT ${pidOf("disco")}`,
	},
	{
		name: "failed-reload",
		label: "nginx cannot reload",
		step: `echo mistake >nginx/nginx.local2.conf; ${swap}`,
		undo: "rm nginx/nginx.local2.conf; cd nginx && ./reload",
	},
	{
		name: "stall",
		label: "disco-edge's HAProxy stalls",
		step: `${crash}; pids=${edgeHaproxy}; (sleep 0.6; kill -STOP $pids; sleep 0.7; kill -CONT $pids) & docker start other; wait`,
	},
];
