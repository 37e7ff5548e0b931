import { testOneMachine } from "./invariants/one-machine.ts";

testOneMachine({ eventCount: 300, beginsWithUpgrade: true });
