package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ObjectInputStream;
import java.util.Base64;
import org.junit.jupiter.api.Test;

/** Applications pass exceptions between JVMs, which may run different releases. */
class SerializedExceptionTest {
    /** Release 0.5.0 wrote this for {@code QueueFullException.ofTenant("acme", "full")}. */
    private static final String RELEASED = """
            rO0ABXNyAB9pby5yYWZ0cXVldWUuUXVldWVGdWxsRXhjZXB0aW9uAAAAAAAAAAECAAJMAApzdWJzY3JpYmVydAASTGphdmEvbGFu
            Zy9TdHJpbmc7TAAGdGVuYW50cQB+AAF4cgAfaW8ucmFmdHF1ZXVlLlJhZnRRdWV1ZUV4Y2VwdGlvbgAAAAAAAAABAgABTAAFcmV0
            cnl0ACdMaW8vcmFmdHF1ZXVlL1JhZnRRdWV1ZUV4Y2VwdGlvbiRSZXRyeTt4cgAaamF2YS5sYW5nLlJ1bnRpbWVFeGNlcHRpb26e
            XwZHCjSD5QIAAHhyABNqYXZhLmxhbmcuRXhjZXB0aW9u0P0fPho7HMQCAAB4cgATamF2YS5sYW5nLlRocm93YWJsZdXGNSc5d7jL
            AwAETAAFY2F1c2V0ABVMamF2YS9sYW5nL1Rocm93YWJsZTtMAA1kZXRhaWxNZXNzYWdlcQB+AAFbAApzdGFja1RyYWNldAAeW0xq
            YXZhL2xhbmcvU3RhY2tUcmFjZUVsZW1lbnQ7TAAUc3VwcHJlc3NlZEV4Y2VwdGlvbnN0ABBMamF2YS91dGlsL0xpc3Q7eHBwdAAE
            ZnVsbHVyAB5bTGphdmEubGFuZy5TdGFja1RyYWNlRWxlbWVudDsCRio8PP0iOQIAAHhwAAAAAHNyAB9qYXZhLnV0aWwuQ29sbGVj
            dGlvbnMkRW1wdHlMaXN0ergXtDynnt4CAAB4cHh+cgAlaW8ucmFmdHF1ZXVlLlJhZnRRdWV1ZUV4Y2VwdGlvbiRSZXRyeQAAAAAA
            AAAAEgAAeHIADmphdmEubGFuZy5FbnVtAAAAAAAAAAASAAB4cHQAC05PVF9BUFBMSUVEcHQABGFjbWU=
            """;

    @Test
    void anExceptionWithoutACodeKeepsItsTenant() throws Exception {
        try (var in = new ObjectInputStream(
                new ByteArrayInputStream(Base64.getMimeDecoder().decode(RELEASED)))) {
            var full = (QueueFullException) in.readObject();

            assertThat(full.tenant()).isEqualTo("acme");
            assertThat(full.errorCause()).isEqualTo(ErrorCause.of(ErrorCode.OTHER));
        }
    }
}
