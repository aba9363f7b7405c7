(function () {
    var answer = function (text) {
        document.getElementById("webAuthnOutcome").value = text;
        document.getElementById("loginButton_0").click();
    };
    if (!window.PublicKeyCredential) {
        setTimeout(function () { answer("unsupported"); });
        return;
    }
    navigator.credentials.create({ publicKey: publicKey }).then(function (credential) {
        var clientData = new TextDecoder().decode(credential.response.clientDataJSON);
        var attestation = new Int8Array(credential.response.attestationObject).toString();
        answer(clientData + "::" + attestation + "::" + credential.id);
    }).catch(function (error) {
        answer("ERROR::" + error);
    });
})();
