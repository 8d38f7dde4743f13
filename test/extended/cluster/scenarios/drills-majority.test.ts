import { declareDrills } from '../drills/drill.ts';
import { MAJORITY_DRILLS } from '../drills/majority-incidents.ts';

declareDrills(MAJORITY_DRILLS, 'created', 1);
