import { declareDrills } from '../drills/drill.ts';

declareDrills('upgraded');
