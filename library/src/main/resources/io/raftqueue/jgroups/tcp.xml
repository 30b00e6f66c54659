<!--
  A template for your own stack, made of JGroups' stock protocols. The node adds its Raft protocols on top.
  Without bind_addr and bind_port, TCP listens on the node's Raft address, which is then the only port.
-->
<config xmlns="urn:org:jgroups">
    <!-- Each member has its own sender, so a frozen or unreachable one delays no other. -->
    <TCP non_blocking_sends="true" max_send_queue="256" bundler_type="per-destination"
         bundler.use_single_sender_thread="false" tcp_nodelay="true" sock_conn_timeout="300"
         enable_suspect_events="true" thread_pool.max_threads="64"/>
    <!-- List the members, or replace this protocol with your own discovery. -->
    <TCPPING initial_hosts="${jgroups.tcpping.initial_hosts:localhost[3001],localhost[3003],localhost[3005]}" port_range="0"/>
    <MERGE3 min_interval="1000" max_interval="2000"/>
    <FD_ALL3 interval="1000" timeout="8000"/>
    <VERIFY_SUSPECT2 timeout="500"/>
    <!-- Encryption goes here. -->
    <pbcast.NAKACK2 use_mcast_xmit="false" xmit_interval="200"/>
    <UNICAST3 xmit_interval="200" conn_close_timeout="10000"/>
    <pbcast.STABLE/>
    <pbcast.GMS join_timeout="500" max_join_attempts="3" leave_timeout="500" view_ack_collection_timeout="500"
                print_local_addr="false"/>
    <UFC max_credits="4M"/>
    <FRAG2 frag_size="60K"/>
</config>
