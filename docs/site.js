// Gives each cell the heading of its column. On a phone, site.css shows it in the cells of wide tables.
for (const cell of document.querySelectorAll("main td")) {
    const heading = cell.closest("table").rows[0].cells[cell.cellIndex].textContent;
    if (heading) cell.dataset.heading = heading;
}
