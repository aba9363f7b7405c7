package quorate.spring.http;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A complete HTTP response. The names of its headers are in lower case. */
public record Reply(int status, Map<String, String> headers, String body) {
    /** Returns the value of a header, or an empty string. */
    public String header(String name) {
        return headers.getOrDefault(name, "");
    }

    /** Returns those of the named headers that have a value. */
    public Map<String, String> pick(List<String> names) {
        return names.stream()
                .filter(name -> !header(name).isEmpty())
                .collect(Collectors.toMap(name -> name, this::header));
    }
}
