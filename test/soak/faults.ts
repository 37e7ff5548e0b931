import type { Engine } from "./load/containers.ts";
import type { Fault, Target } from "./plan.ts";
import type { SoakAgent, World } from "./world.ts";

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Injects the fault, waits for its duration, and removes it. */
export async function injectFault(world: World, engine: Engine, fault: Fault): Promise<void> {
	const { networks, agents } = world;
	switch (fault.kind) {
		case "kill":
		case "restart": {
			const { program } = world.agent(fault.target);
			await program.end(fault.kind === "kill" ? "SIGKILL" : "SIGTERM");
			await pause(fault.forMs);
			program.start();
			return;
		}
		case "freeze": {
			const { program } = await chosen(world, fault.target);
			program.freeze();
			await pause(fault.forMs);
			program.thaw();
			return;
		}
		case "cut off":
		case "deafen": {
			const { number } = await chosen(world, fault.target);
			const others = agents.map((each) => each.number).filter((each) => each !== number);
			await (fault.kind === "cut off" ? networks.split([number], others) : networks.deafen(number, others));
			break;
		}
		case "lose packets":
			await networks.disturb(fault);
			break;
		case "disturb docker":
			await engine.disturb(fault.forMs);
			return;
		case "reload":
			world.agent(fault.target).program.signal("SIGHUP");
			return;
	}

	await pause(fault.forMs);
	await networks.heal();
}

async function chosen(world: World, target: Target): Promise<SoakAgent> {
	return target === "leader" ? ((await world.leader()) ?? world.agent("s1")) : world.agent(target);
}
