//! Mock server for tests of HTTP clients.

use std::{
    io::{self, BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    thread::{self, JoinHandle},
};

/// Thread of a [`scripted_server`]. Returns the request lines that the server received.
pub type RequestLines = JoinHandle<io::Result<Vec<String>>>;

/// Starts a server on loopback and returns its URL. It accepts one connection for each item of `connections`, sends
/// the item's raw responses, one for each request, and closes the connection.
///
/// # Errors
/// If no port is free.
pub fn scripted_server(connections: Vec<Vec<&'static str>>) -> io::Result<(String, RequestLines)> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("http://{}", listener.local_addr()?);
    let serve = move || {
        let mut request_lines = Vec::new();
        for responses in connections {
            let mut stream = BufReader::new(listener.accept()?.0);
            for response in responses {
                request_lines.push(read_request(&mut stream)?);
                stream.get_mut().write_all(response.as_bytes())?;
            }
        }
        Ok(request_lines)
    };
    Ok((url, thread::spawn(serve)))
}

/// Reads a request and returns its first line.
fn read_request(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let lines = stream.by_ref().lines().take_while(|line| !line.as_ref().is_ok_and(String::is_empty));
    let head = lines.collect::<io::Result<Vec<_>>>()?;
    let length = head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
    stream.read_exact(&mut vec![0; length.unwrap_or(0)])?;
    head.into_iter().next().ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}
