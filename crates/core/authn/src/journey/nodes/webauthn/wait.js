(function () {
    var form = document.querySelector("#wrapper fieldset") || document.querySelector("form") || document.body;
    var text = document.createElement("p");
    text.textContent = "Waiting for local device...";
    form.appendChild(text);
    var button = document.getElementById("loginButton_0");
    if (button) {
        button.style.visibility = "hidden";
        return;
    }
    // Beside a button for recovery codes, AM's pages have no other.
    button = document.createElement("input");
    button.id = "loginButton_0";
    button.type = "submit";
    button.hidden = true;
    form.appendChild(button);
})();
