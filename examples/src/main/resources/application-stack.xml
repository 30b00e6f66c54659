<!-- The stack of the OwnStack example: stock JGroups on free loopback ports, with FORK on top. -->
<config xmlns="urn:org:jgroups">
    <TCP bind_addr="127.0.0.1" bind_port="0" diag.enabled="false" tcp_nodelay="true" non_blocking_sends="true"/>
    <!-- Finds the channels in this JVM. Across machines, use TCPPING, DNS_PING or JDBC_PING2. -->
    <LOCAL_PING/>
    <MERGE3/>
    <FD_ALL3/>
    <VERIFY_SUSPECT2/>
    <pbcast.NAKACK2 use_mcast_xmit="false"/>
    <UNICAST3/>
    <pbcast.STABLE/>
    <pbcast.GMS join_timeout="500" print_local_addr="false"/>
    <UFC/>
    <FRAG2/>
    <FORK/>
</config>
