package quorate.spring.servlet;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.function.Supplier;

/** A response whose writes fail after it has been aborted, as they do when the client has left. */
final class GuardedResponse extends HttpServletResponseWrapper {
    private final Supplier<IOException> abortion;

    /** {@code abortion} returns null while the response may continue. */
    GuardedResponse(HttpServletResponse response, Supplier<IOException> abortion) {
        super(response);
        this.abortion = abortion;
    }

    @Override
    public ServletOutputStream getOutputStream() throws IOException {
        return new GuardedStream(super.getOutputStream());
    }

    @Override
    public PrintWriter getWriter() throws IOException {
        PrintWriter writer = super.getWriter();

        return new PrintWriter(new GuardedWriter(writer)) {
            @Override
            public boolean checkError() {
                return abortion.get() != null || writer.checkError();
            }
        };
    }

    @Override
    public void flushBuffer() throws IOException {
        requireOpen();
        super.flushBuffer();
    }

    private void requireOpen() throws IOException {
        if (abortion.get() != null) {
            throw abortion.get();
        }
    }

    private final class GuardedStream extends ServletOutputStream {
        private final ServletOutputStream stream;

        GuardedStream(ServletOutputStream stream) {
            this.stream = stream;
        }

        @Override
        public void write(int value) throws IOException {
            requireOpen();
            stream.write(value);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            requireOpen();
            stream.write(bytes, offset, length);
        }

        @Override
        public void flush() throws IOException {
            requireOpen();
            stream.flush();
        }

        @Override
        public void close() throws IOException {
            stream.close();
        }

        @Override
        public boolean isReady() {
            return stream.isReady();
        }

        @Override
        public void setWriteListener(WriteListener listener) {
            stream.setWriteListener(listener);
        }
    }

    private final class GuardedWriter extends Writer {
        private final Writer writer;

        GuardedWriter(Writer writer) {
            this.writer = writer;
        }

        @Override
        public void write(char[] characters, int offset, int length) throws IOException {
            requireOpen();
            writer.write(characters, offset, length);
        }

        @Override
        public void flush() throws IOException {
            requireOpen();
            writer.flush();
        }

        @Override
        public void close() throws IOException {
            writer.close();
        }
    }
}
