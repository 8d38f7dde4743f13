#!/usr/bin/env bash
# Behaves like `zkServer.sh start-foreground`, which is the only command that the tests use.
# The JVM uses only the C1 compiler and the serial collector, because that saves CPU time at startup.
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck disable=SC2086 # the flags are lists of arguments
exec java -Xmx1000m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData \
  -Dorg.slf4j.simpleLogger.showDateTime=true -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS \
  -XX:+HeapDumpOnOutOfMemoryError -XX:OnOutOfMemoryError='kill -9 %p' $SERVER_JVMFLAGS $JVMFLAGS \
  -cp "$ZOOCFGDIR:$home/lib/*" org.apache.zookeeper.server.quorum.QuorumPeerMain "$ZOOCFGDIR/zoo.cfg"
