<!-- A stack of a user, for a single node. TCP listens on the Raft address, and discovery contacts nobody. -->
<config xmlns="urn:org:jgroups">
    <TCP diag.enabled="false" non_blocking_sends="true" max_send_queue="256" bundler_type="per-destination"
         bundler.use_single_sender_thread="false" tcp_nodelay="true" sock_conn_timeout="300" enable_suspect_events="true"/>
    <TCPPING port_range="0"/>
    <MERGE3 min_interval="1000" max_interval="2000"/>
    <FD_ALL3 interval="1000" timeout="8000"/>
    <VERIFY_SUSPECT2 timeout="500"/>
    <pbcast.NAKACK2 use_mcast_xmit="false" xmit_interval="200"/>
    <UNICAST3 xmit_interval="200" conn_close_timeout="10000"/>
    <pbcast.STABLE/>
    <pbcast.GMS join_timeout="100" max_join_attempts="1" leave_timeout="500" view_ack_collection_timeout="500"
                print_local_addr="false"/>
    <UFC max_credits="4M"/>
    <FRAG2 frag_size="60K"/>
</config>
