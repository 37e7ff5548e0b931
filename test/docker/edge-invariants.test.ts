import { testOneMachine } from "./invariants/one-machine.ts";

testOneMachine({ eventCount: 4, beginsWithUpgrade: false });
