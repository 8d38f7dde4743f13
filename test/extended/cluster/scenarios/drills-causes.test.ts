import { CAUSE_DRILLS } from '../drills/cause-incidents.ts';
import { declareDrills } from '../drills/drill.ts';

declareDrills(CAUSE_DRILLS, 'created');
