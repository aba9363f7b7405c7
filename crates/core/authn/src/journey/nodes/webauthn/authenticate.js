(function () {
    var answer = function (text) {
        document.getElementById("webAuthnOutcome").value = text;
        document.getElementById("loginButton_0").click();
    };
    if (!window.PublicKeyCredential) {
        setTimeout(function () { answer("unsupported"); });
        return;
    }
    navigator.credentials.get({ publicKey: publicKey }).then(function (credential) {
        var text = function (bytes) { return new TextDecoder().decode(bytes || new ArrayBuffer(0)); };
        var numbers = function (bytes) { return new Int8Array(bytes).toString(); };
        var response = credential.response;
        answer(text(response.clientDataJSON) + "::" + numbers(response.authenticatorData) + "::" +
            numbers(response.signature) + "::" + credential.id + "::" + text(response.userHandle));
    }).catch(function (error) {
        answer("ERROR::" + error);
    });
})();
