import { declareDrills } from '../drills/drill.ts';
import { DRILLS } from '../drills/incidents.ts';

declareDrills(DRILLS, 'upgraded');
